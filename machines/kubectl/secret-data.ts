/** Finds the Secret data that a command sends. The server may never store it, and still quote it in an error. */

import { distance } from 'fastest-levenshtein'
import { isObjectLike, isRecord } from '#base/collections/records'
import { listSettingCredentials } from '#base/credential-settings'
import { isCredentialName } from '#base/credentials'
import { parseYamlDocuments } from '#base/encoding/go-yaml'
import { flattenList } from '#manifests/lists'
import type { KubectlCommand, KubectlCommandLine } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { CommandLineError, parseCommandLine } from './command-line.ts'
import { FLAGS, type Flag, type FlagName } from './flags.ts'
import { type Invocation, isInlineContent } from './session.ts'

const SECRET_KIND = /\bkind["']?\s*:\s*["']?Secret(?:List)?\b/
/** Any other field counts as data, because it may be a misspelling of `data` or `stringData`. */
const PUBLIC_FIELDS = new Set(['apiVersion', 'kind', 'metadata', 'type', 'immutable', 'spec', 'status', '$patch'])

/** No name has these characters, so an argument with one is a pair or a patch. */
const DATA_SYNTAX = /[=:{]/
/** The key of a well-formed pair. In `a:b=` and `YQ==`, the first `=` is the padding of base64. */
const PAIR_KEY = /^[\w.-]+=(?!=$)/
/** A path that is recognizably one, even if it does not exist. */
const FILE_NAME = /^(?:\.{1,2}|~)\/|\.(?:txt|pem|ce?rt|key|pub|json|ya?ml|env|conf|properties)$/
const URL_WITH_PASSWORD = /:\/\/[^/]*:.*@/s
/** The value of a switch, such as `USE_TOKEN=true`. */
const SWITCH_VALUE = /^(?:true|false|yes)$/i

/** A misspelt type counts too, because its error repeats the command line. So does a file, which may hold a Secret. */
function mayConcernSecret({ name, operands, flags }: Invocation): boolean {
  if (name.startsWith('create ')) return name.startsWith('create secret')
  const isTypeMisplaced = operands.includes('secret') || flags.patch?.includes('stringData')
  if (isTypeMisplaced || flags.filename !== undefined) return true
  const references = operands.filter((operand, i) => i === 0 || operand.includes('/'))
  const types = references.flatMap((operand) => operand.split(',')).map((each) => each.replace(/[./].*/s, ''))
  return types.some((type) => distance(type.toLowerCase().replace(/s$/, ''), 'secret') <= 2)
}

/** Returns the kubectl that the line runs in a container, if there is one and it can be parsed, or else the line. */
function parseInnermostLine(argv: readonly string[]): Invocation {
  const invocation = parseCommandLine(argv)
  const index = invocation.command.findIndex(isKubectl)
  if (index < 0) return invocation
  try {
    return parseInnermostLine(invocation.command.slice(index + 1))
  } catch (error) {
    if (error instanceof CommandLineError) return invocation
    throw error
  }
}

const isKubectl = (word: string): boolean => word === 'kubectl' || word.endsWith('/kubectl')

/** Lists the given flags that carry Secret data. */
function listSecretFlags(invocation: Invocation): (Flag & { readonly value: string })[] {
  if (!mayConcernSecret(invocation)) return []
  return Object.entries(invocation.flags).flatMap(([name, values]) => {
    const flag: Flag = FLAGS[name as FlagName]
    if (flag.secretData === undefined) return []
    return [values].flat().map((value) => ({ ...flag, value: String(value) }))
  })
}

/** Lists the flags whose own value is Secret data, including those that were given data in place of a path. */
function listInlineFlags({ files = {} }: KubectlCommandLine, invocation: Invocation) {
  return listSecretFlags(invocation).flatMap((flag) => {
    const { isPath, secretData, value } = flag
    if (!isPath) return [flag]
    if (value === '-' || Object.hasOwn(files, value) || Object.hasOwn(files, removeKey(value))) return []
    if (secretData === 'manifests') return isInlineContent(value) ? [flag] : []
    const path = value.replace(PAIR_KEY, '')
    if (FILE_NAME.test(path) && !isInlineContent(path)) return []
    return [secretData === 'content' ? { ...flag, secretData: 'pairs' as const } : flag]
  })
}

/** Whether a `KEY=VALUE` assigns a credential, or has a URL with a password. */
function isCredential(pair: string): boolean {
  if (!pair.includes('=')) return false
  const value = removeKey(pair)
  if (URL_WITH_PASSWORD.test(value)) return true
  return listSettingCredentials(pair.slice(0, pair.indexOf('=')), value).length > 0
}

/** Lists the variables of `set env` and `run` that look like credentials, as `KEY=VALUE`. */
function listCredentialVariables({ name, operands, flags }: Invocation): string[] {
  const first = name === 'set env' ? operands.findIndex(isCredential) : -1
  // A later word that is no pair may be the rest of a value whose quotes were forgotten.
  const given = first < 0 ? [] : operands.slice(first).filter((word) => isCredential(word) || !/=|-$/.test(word))
  return [...given, ...(flags.env ?? []).filter(isCredential)]
}

/** A name with the value that follows it, as in `PGPASSWORD=a`, `--password=a` and `--password a`. */
const NAMED_VALUE = /(?<![\w.-])(?:(?<variable>[\w.-]+)=|--(?<option>[\w.-]+) (?!--))(?=(?<value>\S{0,6}))/g

/** What else precedes a password in the command of a container: a URL's user, a header or a short option. */
const PASSWORD_PREFIXES = [
  /:\/\/[^\s/:@]*:(?=[^\s/]*@)/g,
  /\bauthorization: ?(?:bearer|basic) /gi,
  /\b(?:mysql|mariadb)[^;|&\n]{0,256}? -p/g,
  /\b(?:redis-cli[^;|&\n]{0,256}? -a|mongo(?:sh)? (?:[^;|&\n]{0,256}? )?-p) /g,
  /\bcurl[^;|&\n]{0,256}? (?:-u|--user) ?['"]?[^\s:]*:/g,
]

/** Finds the passwords in the command of `exec`, `run` or a generator, each with the `suffix` of its argument. */
function listCommandPasswords({ command }: Invocation) {
  // A password may be a word of its own, or stand within the script of `sh -c`.
  const text = command.join(' ')
  const named = [...text.matchAll(NAMED_VALUE)].filter(({ groups = {} }) => {
    const name = groups['variable'] ?? groups['option'] ?? ''
    // In a command, a bare `key` is mostly that of a map or a store, and all output would lose its value.
    return isCredentialName(name) && !/^-*keys?$/.test(name) && !SWITCH_VALUE.test(groups['value'] ?? '')
  })
  const prefixes = [...named, ...PASSWORD_PREFIXES.flatMap((prefix) => [...text.matchAll(prefix)])]
  const starts = prefixes.map((match) => match.index + match[0].length).sort((a, b) => a - b)
  const passwords: { argument: string; suffix: string; value: string }[] = []
  let offset = 0
  for (const argument of command) {
    for (const start of starts.filter((each) => each >= offset)) {
      const suffix = argument.slice(start - offset)
      const value = /^['"]?([^\s'";]+)/.exec(suffix)?.[1]
      const isReference = /^"?\$(?:[({]|[A-Z_]+\b)/.test(suffix)
      if (value !== undefined && !isReference) passwords.push({ argument, suffix, value })
    }
    offset += argument.length + 1
  }
  return passwords
}

/** Returns the value of `KEY=VALUE`, or all of a text without a key. */
const removeKey = (pair: string): string => pair.slice(pair.indexOf('=') + 1)

/** Returns for each argument the Secret data that it ends with, or `''`. */
export function listSecretSuffixes(line: KubectlCommandLine): string[] {
  const { argv } = line
  const invocation = parseInnermostLine(argv)
  const variables = listCredentialVariables(invocation).map((value) => ({ secretData: 'pairs', value }))
  const inline = [...listInlineFlags(line, invocation), ...variables]
  // One value can be the end of another.
  inline.sort((a, b) => b.value.length - a.value.length)
  const strays = [...listStrayOperands(invocation), ...listMisplacedData(invocation)]
  const passwords = listCommandPasswords(invocation)
  return argv.map((arg) => {
    if (strays.includes(arg)) return arg
    const flag = inline.find(({ value }) => arg === value || (arg.startsWith('-') && arg.endsWith(value)))
    if (flag === undefined) return passwords.find(({ argument }) => argument === arg)?.suffix ?? ''
    return flag.secretData === 'pairs' ? flag.value.replace(PAIR_KEY, '') : flag.value
  })
}

/** Lists the operands that may be data whose quotes or flag were forgotten. */
function listStrayOperands(invocation: Invocation): readonly string[] {
  const { name, operands } = invocation
  if (!mayConcernSecret(invocation)) return []
  if (name === 'patch') return operands.slice(operands[0]?.includes('/') ? 1 : 2)
  return name.startsWith('create ') && operands.length > 1 ? operands : []
}

/** Lists the pairs and patches that stand in place of a name, or in a kubectl line that could not be parsed. */
function listMisplacedData(invocation: Invocation): string[] {
  const { name, operands, flags, command } = invocation
  const isData = (arg: string) => DATA_SYNTAX.test(arg)
  if (command.some(isKubectl) && command.some((arg) => /^secrets?\b/i.test(arg))) return command.filter(isData)
  const takesData = name === 'patch' || name.startsWith('create ')
  if (!takesData || !mayConcernSecret(invocation)) return []
  // If a variable for the namespace is empty, `-n` takes the next argument.
  return [...operands, flags.namespace ?? ''].filter(isData)
}

/** Returns the data in a command's arguments, files, stdin and objects, as Secrets without names. */
export function listSentSecrets(command: KubectlCommand): ApiObject[] {
  if (command.command === 'apply')
    return [
      ...command.objects.flatMap(({ object }) => listManifestSecrets(object)),
      ...listBodySecrets(command.secretValues),
    ]
  if (command.command !== 'line') return []
  const invocation = parseInnermostLine(command.argv)
  const misplaced = listMisplacedData(invocation).map((text) => toSecret('stringData', 'value', text))
  const inline = listInlineFlags(command, invocation).map((flag) => ({ ...flag, isPath: false }))
  const paths = listSecretFlags(invocation).filter(({ isPath }) => isPath)
  const given = [...inline, ...paths].flatMap(({ secretData, isPath, value }) => {
    const texts = isPath ? readTexts(command, value) : [value]
    if (secretData === 'manifests') return texts.flatMap(listTextSecrets)
    if (secretData === 'patch') return texts.map(tryParse).flatMap(listBodySecrets)
    if (secretData === 'content') return texts.map((text) => toSecret('stringData', 'value', text))
    const pairs = isPath ? texts.flatMap((text) => text.match(/^[^#=\n]+=.*/gm) ?? []) : texts
    return pairs.map(pairToSecret)
  })
  const passwords = listCommandPasswords(invocation).map(({ value }) => toSecret('stringData', 'value', value))
  return [...given, ...misplaced, ...passwords, ...listCredentialVariables(invocation).map(pairToSecret)]
}

/** Returns a Secret without a name that holds `KEY=VALUE`. */
export function pairToSecret(pair: string): ApiObject {
  const key = pair.slice(0, Math.max(0, pair.indexOf('=')))
  return toSecret('stringData', key, removeKey(pair))
}

function readTexts({ stdin = '', files = {} }: KubectlCommandLine, source: string): string[] {
  if (source === '-') return [stdin]
  const content = files[source] ?? files[removeKey(source)] ?? {}
  return typeof content === 'string' ? [content] : Object.values(content)
}

/** Whether a text of YAML or JSON may define a Secret. */
export const hasSecretManifest = (text: string): boolean => SECRET_KIND.test(text)

/** Joining the parts with `---` gives the text again. */
export const splitDocuments = (text: string): string[] => text.split(/^---(?=[\s#])/m)

/** Returns the data of the Secrets in a text of manifests, as Secrets without names. */
export const listTextSecrets = (text: string): ApiObject[] =>
  splitDocuments(text).filter(hasSecretManifest).map(tryParse).flatMap(listManifestSecrets)

/** Parses a manifest or a patch. Several objects become a `List`. Returns undefined if the text is invalid. */
export function tryParse(text: string): unknown {
  const documents = parseYamlDocuments(text)
  // The command reports a syntax error, which quotes nothing.
  if (documents.some(({ errors }) => errors.length > 0)) return undefined
  const items = documents.flatMap((document) => flattenList(document.toJS()))
  return items.length === 1 ? items[0] : { apiVersion: 'v1', kind: 'List', items }
}

function listManifestSecrets(manifest: unknown): ApiObject[] {
  if (!isRecord(manifest)) return []
  if (Array.isArray(manifest['items'])) return manifest['items'].flatMap(listManifestSecrets)
  return manifest['kind'] === 'Secret' && manifest['apiVersion'] === 'v1' ? listBodySecrets(manifest) : []
}

/** Returns the data in a Secret or in a patch of one, however malformed, as Secrets without names. */
export function listBodySecrets(body: unknown): ApiObject[] {
  if (!isObjectLike(body)) return listFieldSecrets('stringData', '', body)
  if (!Array.isArray(body)) return Object.entries(body).flatMap(([field, value]) => listFieldSecrets(field, '', value))
  return body.flatMap((operation: unknown) => {
    if (!isRecord(operation) || operation['path'] === undefined) return listBodySecrets(operation)
    const [, field = '', key = ''] = String(operation['path']).split('/')
    return listFieldSecrets(field, key, operation['value'])
  })
}

function listFieldSecrets(field: string, key: string, value: unknown): ApiObject[] {
  // The metadata of SOPS is dropped before a manifest is sent.
  if (PUBLIC_FIELDS.has(field) || field === 'sops' || value === undefined || typeof value === 'boolean') return []
  if (isObjectLike(value)) return Object.entries(value).flatMap(([name, each]) => listFieldSecrets(field, name, each))
  return [toSecret(field === 'data' ? 'data' : 'stringData', key, value ?? '')]
}

const toSecret = (field: 'data' | 'stringData', key: string, value: unknown): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: '' },
  [field]: { [key]: value },
})
