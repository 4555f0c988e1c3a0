/**
 * Turns a test's command line into the arguments of the real kubectl. They are written anew from the parsed line, so
 * only the simulator's verbs and flags reach kubectl. None of those selects a server, a kubeconfig or credentials.
 */
import { basename, join } from 'node:path'
import { mapValues } from '#actor-model/base/collections'
import { CommandLineError, type ParsedCommandLine, parseCommandLine } from '#machines/kubectl/command-line'
import { FLAGS, type Flag, type FlagName, type Flags, formatFlagName } from '#machines/kubectl/flags'
import type { KubectlCommandLine, KubectlFile } from '#protocol/kubectl'
import { excludeHidden } from './names.ts'
import type { NamespaceNames, PreparedCommand } from './protocol.ts'
import { createGuardError, requireOwnNamespace } from './refusals.ts'
import { renameInComparison, renameInText } from './rename.ts'
import { renameInYaml } from './rename-yaml.ts'

const YAML_FLAGS: readonly FlagName[] = ['filename', 'patch', 'patchFile', 'overrides']
const LABEL_FLAGS: readonly FlagName[] = ['selector', 'ownSelector', 'labels']
const COMPARISON_FLAGS: readonly FlagName[] = ['fieldSelector', 'for', 'output']
const NODE_VERBS = ['cordon', 'uncordon', 'drain', 'taint']

/**
 * @param folder Where the command's files will be written.
 * @throws {RealClusterError} When the command is refused.
 */
export function prepareCommand(line: KubectlCommandLine, names: NamespaceNames, folder: string): PreparedCommand {
  const parsed = parse(line.argv)
  requireOwnNamespace(`kubectl ${parsed.name}`, parsed.flags.namespace ?? line.namespace, names.alias)
  checkCommand(parsed, names.alias)
  const files: PreparedCommand['files'][number][] = []
  const formatValue = (name: FlagName, value: string): string => {
    const flag: Flag = FLAGS[name]
    if (flag.type === 'duration') return `${value}ms`
    if (!flag.isPath || value === '-') return renameFlag(name, value, names)
    const key = name === 'fromFile' ? value.slice(0, value.indexOf('=') + 1) : ''
    const originalPath = value.slice(key.length)
    // The name of a file becomes a key of a ConfigMap.
    const path = join(folder, String(files.length), basename(originalPath).replace(/^\.{0,2}$/, 'folder'))
    const content = mapFile(line.files?.[originalPath], (text) => renameFlag(name, text, names))
    files.push({ path, originalPath, content })
    return key + path
  }
  // The parser has folded these two into `filename` and `output`.
  const { kustomize, template, ...flags } = hideOwnObjects(parsed)
  const argv = [...parsed.name.split(' '), ...renameOperands(parsed, names)]
  for (const [name, values] of Object.entries(flags))
    for (const value of [values].flat())
      argv.push(`${formatFlagName(name)}=${formatValue(name as FlagName, String(value))}`)
  // As in the simulator, a workload without pods is an error at once, which a wait may retry.
  if (['exec', 'logs'].includes(parsed.name)) argv.push('--pod-running-timeout=1s')
  if (parsed.command.length > 0) argv.push('--', ...parsed.command.map((word) => renameInText(word, names)))
  const renameStdin = flags.filename?.includes('-') ? renameInYaml : renameInText
  const isEndless = parsed.name === 'get' && Boolean(flags.watch || flags.watchOnly)
  return { verb: parsed.name, isEndless, argv, files, stdin: line.stdin && renameStdin(line.stdin, names) }
}

function parse(argv: readonly string[]): ParsedCommandLine {
  try {
    return parseCommandLine(argv)
  } catch (error) {
    if (error instanceof CommandLineError)
      throw createGuardError('A kubectl command', error.message.replace(/;.*/s, ''))
    throw error
  }
}

function checkCommand({ name, flags, operands }: ParsedCommandLine, alias: string): void {
  const title = `kubectl ${name}`
  if (name.startsWith('config')) throw createGuardError(title, 'a test cannot change its context')
  if (NODE_VERBS.includes(name)) throw createGuardError(title, "nodes are outside the test's namespace")
  if (flags.allNamespaces && name !== 'auth can-i')
    throw createGuardError(`${title} --all-namespaces`, 'a test has only its own namespace')
  if (flags.prune)
    throw createGuardError(
      `${title} --prune`,
      "it also deletes Namespaces and PersistentVolumes, which are outside the test's namespace",
    )
  // The test's own ServiceAccounts have only rights that it has granted, and it can grant only those that it has.
  const isOtherUser = flags.as !== undefined && !new RegExp(`^system:serviceaccount:${alias}:[^:]+$`).test(flags.as)
  if (isOtherUser || flags.asGroup !== undefined)
    throw createGuardError(
      `${title} with --as or --as-group`,
      'a test can act only as a ServiceAccount of its namespace',
    )
  if (name === 'auth can-i' && flags.as === undefined)
    throw createGuardError(`${title} without --as`, 'the test is not an administrator here, so the answer would differ')
  if (operands.some((operand) => /^-./.test(operand)))
    throw createGuardError(title, 'a name after "--" looks like a flag')
}

/** Keeps the client pod and the test's ServiceAccount out of lists, and out of `delete --all`. */
function hideOwnObjects({ name, verb, flags, operands }: ParsedCommandLine): Flags {
  if (!verb.flags.includes('selector') || name.startsWith('create') || flags.filename !== undefined) return flags
  const { all, ...others } = flags
  const hasSelector = flags.selector !== undefined || flags.fieldSelector !== undefined
  // This is an error, which kubectl must still report.
  if (all && hasSelector) return flags
  const listsType = ['get', 'describe'].includes(name) && operands.length === 1 && !operands[0]?.includes('/')
  const listsUsage = name === 'top pod' && operands.length === 0
  if (all || hasSelector || listsType || listsUsage) return { ...others, selector: excludeHidden(flags.selector) }
  return flags
}

function renameOperands({ name, operands }: ParsedCommandLine, names: NamespaceNames): string[] {
  const areNamespaces = /^(?:ns|namespaces?)$/i.test(operands[0] ?? '')
  return operands.map((operand) => {
    if (areNamespaces && operand === names.alias) return names.namespace
    if (new RegExp(`^(?:ns|namespaces?)/${names.alias}$`, 'i').test(operand)) return `namespace/${names.namespace}`
    return name === 'label' ? operand : renameInText(operand, names)
  })
}

/** Renames the value of a flag, or the content of the file that it names. */
function renameFlag(name: FlagName, text: string, names: NamespaceNames): string {
  if (name === 'namespace') return names.namespace
  if (name === 'serviceaccount') return text.replace(new RegExp(`(?<=^|,)${names.alias}(?=:)`, 'g'), names.namespace)
  if (LABEL_FLAGS.includes(name)) return text
  if (YAML_FLAGS.includes(name)) return renameInYaml(text, names)
  if (COMPARISON_FLAGS.includes(name)) return renameInText(renameInComparison(text, names), names)
  return renameInText(text, names)
}

function mapFile(file: KubectlFile | undefined, change: (text: string) => string): KubectlFile | undefined {
  if (typeof file === 'string') return change(file)
  return file && mapValues(file, (text) => change(text))
}
