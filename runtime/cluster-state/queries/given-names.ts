/**
 * Finds the words in a container's variables, command line and files that may name a Secret or ConfigMap. The simulator
 * does not run images, so such a name is its evidence that a container creates the object: see object-writers.ts.
 *
 * For example, `--secret-name=tls` gives the name `tls`, as that of a Secret. `--host=tls` and the path `/etc/tls` do
 * not give it, because a Service or a folder often has the same name as a Secret. Start with `listGivenNames`.
 */
import type { Setting } from './settings.ts'

type NamedText = Pick<Setting, 'kind' | 'name' | 'value'>

export interface GivenName {
  readonly name: string
  /** Undefined if the settings leave the namespace open. */
  readonly namespace: string | undefined
  /** Undefined unless the settings state the kind, as in `--secret-name=tls`. */
  readonly resource: 'secrets' | 'configmaps' | undefined
  /** Whether the setting or the command that has the name also says secret or configmap. */
  readonly mentionsKind: boolean
}

interface NameScope {
  /** The namespace of the container's pod. */
  readonly namespace: string
  /** The namespaces of the cluster. Only these are recognized after `-n` and before a slash. */
  readonly namespaces: readonly string[]
  /** The `--namespace` of a program that keeps running is often the one that it watches. */
  readonly runsToCompletion: boolean
}

/** Matches an absolute path, an HTTP URL, and a host with a port. */
const LOCATION = /(?<![^\s"'=,])\/[\w./-]+|https?:\/\/[\w.:/-]+|(?<![\w.-])[\w.-]+:\d+\b/g
const API_PATH = '/api/v1/'
/** Matches `--key value`, `key=value` and `key: value` within a text. */
const OPTION = /(?<![\w.-])(?:(-[\w.-]+)[ \t]+(?!-)|([\w.-]+)"?[=:][ \t]?)("[^"]*"|'[^']*'|[^\s"']+)/g
const OTHER_SUBJECT =
  /(?:host|domain|service|webhook|namespace|address|(?<![a-z])(?:svc|dns|san|cn|common|addr|server|app|release|instance|chart))s?[-_.]?(?:names?)?$/i
const OBJECT_SUBJECT = /secret|config[-_]?map/i
const OBJECT_NAMESPACE = /^-*(?:secret|config-?map)[-_]?namespace$/i
const TASK_NAMESPACE = /^-*namespace$/i
const FURTHER_NAMESPACE =
  /(?<!(?:source|src|from)[-_]?)(?:target|dest|destination|secret|config-?map)[-_]?(?:namespaces?|ns)$/i
const NAMESPACE_FIELD = /\bnamespace\\?"?:/
const STATED_NAME =
  /(?:--(?:secret|config-?map)(?:-name)?[= ]|\bcreate (?:secret [\w-]+|configmap|cm) (?:(?:-n|--namespace)[= ]\S+ )?)([\w.-]+)/g
const MAX_NAME_LENGTH = 253

/** A folder or a Service often has the name of a Secret, which says nothing about who writes that Secret. */
const omitLocations = (text: string): string =>
  text.replace(LOCATION, (location) => (location.includes(API_PATH) ? location : ''))

const namesOtherSubject = (key: string): boolean => OTHER_SUBJECT.test(key) && !OBJECT_SUBJECT.test(key)

const omitOtherSubjects = (text: string): string =>
  text.replace(OPTION, (option, flag, key) => (namesOtherSubject(flag ?? key) ? '' : option))

const unquote = (text: string): string => text.replace(/["']/g, '')

/** Splits a script into commands, and expands the variables of the container and of plain assignments. */
function expandScript(script: string, settings: readonly NamedText[]): string[] {
  const variables = new Map(settings.filter(({ kind }) => kind === 'variable').map(({ name, value }) => [name, value]))
  const commands = script.replaceAll('\\\n', ' ').split(/[\n;&|]+/)
  return commands.map((command) => {
    const expanded = command.replace(
      /\$(?:(\w+)|\{(\w+)(?::?[-=]([\w.-]*))?\})/g,
      (reference, plain, braced, fallback) => variables.get(plain ?? braced) ?? fallback ?? reference,
    )
    // The shell joins the quoted and unquoted parts of a word.
    const joined = expanded.replace(/(?<=[\w.-])"+(?=[\w.-])/g, '')
    for (const [, name = '', value = ''] of joined.matchAll(/(?<!\S)(\w+)=(\S+)/g))
      if (value.length <= MAX_NAME_LENGTH) variables.set(name, unquote(value))
    return joined
  })
}

function findNamespace(options: readonly Omit<NamedText, 'kind'>[], scope: NameScope): string | undefined {
  const isOfTask = ({ name, value }: Omit<NamedText, 'kind'>): boolean =>
    TASK_NAMESPACE.test(name) || (name === '-n' && (scope.namespaces.includes(value) || value.includes('$')))
  let option = options.findLast(({ name }) => OBJECT_NAMESPACE.test(name))
  if (scope.runsToCompletion && !options.some(({ name }) => FURTHER_NAMESPACE.test(name)))
    option ??= options.findLast(isOfTask)
  return option && /^[a-z\d-]+$/.test(option.value) ? option.value : undefined
}

const listOptions = (text: string) =>
  [...text.replaceAll('echo -n', 'echo').matchAll(OPTION)].map(([, flag, key = '', value = '']) => ({
    name: flag ?? key,
    value: unquote(value),
  }))

/** Without a shell, `$NAME` on a command line stays as it is. */
const mayBeScript = ({ kind, value }: NamedText): boolean =>
  kind === 'file' || (kind === 'command' && /(?<!\S)-[a-z]*c[a-z]*\s/.test(value))

/** Returns the names that are stated with their kind, unless the settings mention the other kind too. */
function listStatedKinds(texts: readonly string[]): Map<string | undefined, GivenName['resource']> {
  const text = unquote(texts.join('\n'))
  const mentionsConfigMap = /config[-_]?map|(?<![a-z])cm(?![a-z])/i.test(text)
  if (mentionsConfigMap && /secret/i.test(text)) return new Map()
  const resource = mentionsConfigMap ? 'configmaps' : 'secrets'
  return new Map([...text.matchAll(STATED_NAME)].map(([, name]) => [name, resource]))
}

export function listGivenNames(allSettings: readonly NamedText[], scope: NameScope): GivenName[] {
  const settings = allSettings
    .filter(({ kind }) => kind !== 'image')
    .map((each) => ({ ...each, value: each.value.replaceAll('<metadata.namespace>', scope.namespace) }))
  const commands = settings.filter((each) => each.kind === 'command' && !mayBeScript(each))
  // A manifest in a script or a file has its own namespace, on another line than its name.
  const hasManifest = settings.some((each) => mayBeScript(each) && NAMESPACE_FIELD.test(each.value))
  const options = [...settings, ...commands.flatMap(({ value }) => listOptions(value))]
  const sharedOptions = options.filter(({ name }) => !hasManifest || OBJECT_NAMESPACE.test(name))
  const expand = (setting: NamedText) =>
    mayBeScript(setting) ? expandScript(setting.value, settings) : [setting.value]
  const statedKinds = listStatedKinds(settings.flatMap((each) => expand(each).map((text) => `${each.name} ${text}`)))
  return settings
    .filter(({ kind, name }) => kind === 'file' || !namesOtherSubject(name))
    .flatMap((setting) => expand(setting).map((text) => ({ key: setting.name, text })))
    .flatMap(({ key, text }) => {
      const mentionsKind = OBJECT_SUBJECT.test(`${key} ${text}`)
      const namespace = findNamespace([...sharedOptions, ...listOptions(text)], scope)
      const paths = omitLocations(omitOtherSubjects(text)).match(/[\w./-]+/g) ?? []
      return paths.flatMap((path) =>
        path.split('/').map((name, i, parts) => {
          const qualifier = scope.namespaces.find((each) => each === parts[i - 1])
          return { name, namespace: qualifier ?? namespace, resource: statedKinds.get(name), mentionsKind }
        }),
      )
    })
}
