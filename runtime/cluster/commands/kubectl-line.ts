/**
 * Turns the arguments of `cluster.kubectl` into a command that holds everything it reads. For `apply -f web.yaml`, the
 * file is read here and its content is put into the command, because the simulation has no I/O. Start with
 * `createCommandLine`.
 */

import { ShellSyntaxError } from '#machines/container/shell/errors'
import { CommandLineError, listPaths, parseCommandLine } from '#machines/kubectl/command-line'
import type { Flags } from '#machines/kubectl/flags'
import { VERBS } from '#machines/kubectl/verbs/index'
import { listApiObjects } from '#manifests/typed-objects'
import { formatCommandLine, type KubectlCommandLine, type KubectlFile } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { Manifests } from '#runtime/cluster-state/queries/resource-types'
import { type FileReader, findKubectlFileReader, type PathUse } from './file-reader.ts'
import { splitWords } from './split-words.ts'

/** Text that is quoted as in a shell, or the arguments. */
export type CommandLine = string | readonly string[]
export type Stdin = Manifests

/** @throws {CommandLineError} When the line is malformed, is not simulated, or names a file where there are none. */
export function createCommandLine(
  line: CommandLine,
  stdin?: Stdin,
  reader = findKubectlFileReader(),
): KubectlCommandLine {
  const words = typeof line === 'string' ? splitLine(line) : line
  if (!Array.isArray(words) || words.some((word) => typeof word !== 'string'))
    throw new CommandLineError(
      'kubectl takes a command line or an array of strings; check that every argument is a string',
    )
  const argv = words[0] === 'kubectl' ? words.slice(1) : words
  const invocation = parseCommandLine(argv)
  const needsStdin = invocation.flags.filename?.includes('-')
  if (stdin && !needsStdin && !invocation.flags.stdin)
    throw new CommandLineError(`kubectl ${invocation.name} does not read "stdin" without "-f -" or "-i"`)
  if (stdin === undefined && needsStdin)
    throw new CommandLineError(`"-f -" needs the option "stdin", as in kubectl('apply -f -', { stdin: yaml })`)
  const files = listPaths(invocation).flatMap((path) => readFile(reader, path, getPathUse(invocation.flags, path)))
  return {
    command: 'line',
    argv,
    text: typeof line === 'string' ? line.trim().replace(/^(?:kubectl\s+)?/, 'kubectl ') : formatCommandLine(argv),
    ...(stdin !== undefined && { stdin: formatStdin(stdin) }),
    ...(files.length > 0 && { files: Object.fromEntries(files) }),
  }
}

/** Returns the command line that deletes one object. */
export function toDeleteCommand(resource: string, { metadata }: ApiObject, ...flags: string[]): KubectlCommandLine {
  const namespace = metadata.namespace && metadata.namespace !== 'default' ? ['-n', metadata.namespace] : []
  return createCommandLine(['delete', `${resource}/${metadata.name}`, ...namespace, ...flags])
}

function splitLine(line: string): readonly string[] {
  try {
    return splitWords(line.trim())
  } catch (error) {
    if (!(error instanceof ShellSyntaxError)) throw error
    const hint =
      'No shell runs this line, so pipes and redirections do not work. Pass one command, process its result in your code, and give it input with the option "stdin"'
    // The rest of the line may hold a Secret, which cannot be found without parsing it.
    const [prefix = '', verb = ''] = /^(?:kubectl\s+)?([a-z]+ )(?:[a-z]+ )?/.exec(line.trim()) ?? []
    // After another program, such as `echo`, the second word is already data.
    const isKnownVerb = Object.keys(VERBS).some((name) => `${name} `.startsWith(verb))
    const start = isKnownVerb ? prefix : verb
    throw new CommandLineError(`${error.message} in "${start}…". ${hint}`)
  }
}

const formatStdin = (stdin: Stdin): string =>
  typeof stdin === 'string' ? stdin : JSON.stringify({ apiVersion: 'v1', kind: 'List', items: listApiObjects(stdin) })

function getPathUse({ kustomize, filename }: Flags, path: string): PathUse {
  if (path === kustomize) return 'kustomization'
  return filename?.includes(path) ? 'manifests' : 'data'
}

function readFile(
  reader: FileReader | undefined,
  path: string,
  use: PathUse,
): (readonly [path: string, content: KubectlFile])[] {
  if (/^https?:\/\//.test(path))
    throw new CommandLineError(`the simulator has no network, so it cannot read a URL; download the file first`)
  if (reader === undefined)
    throw new CommandLineError(
      'a path cannot be read here, because files are only available in Node.js; use "-f -" with the option "stdin"',
    )
  const content = reader(path, use)
  return content === undefined ? [] : [[path, content]]
}
