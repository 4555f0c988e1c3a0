/** Reads the settings of a Dockerfile's last stage. See https://docs.docker.com/reference/dockerfile/. */
import { posix } from 'node:path'
import { DockerfileParser } from 'dockerfile-ast'
import { getErrorMessage } from '#actor-model/base/error-message'
import { tryCall } from '#actor-model/base/try-call'
import { getOwnProperty } from '#base/collections/own-property'
import { findImageFacts } from '#machines/container/images/lookup'
import { parseSignalName } from '#machines/container/shell/commands/system'
import { DEFAULT_PATH } from '#machines/container/shell/variables'
import type { ImageConfig } from '#protocol/program-image'
import { InvalidInputError } from '../common/errors.ts'

type Variables = Record<string, string>

export interface DockerfileStage {
  readonly config: { -readonly [Key in keyof ImageConfig]: ImageConfig[Key] }
  /** A `target` is absolute, and ends with a slash if it is known to be a folder. */
  readonly copies: { readonly source: string; readonly target: string }[]
  readonly args: Variables
  shell: readonly string[]
  hasOwnCmd: boolean
}

const WORD = /(?:\\.|"(?:\\.|[^"\\])*"|'[^']*'|\$\{[^}]*\}|\S)+/g
const VARIABLE = String.raw`\$\w+|\$\{(?:\$\{[^}]*\}|[^}])*\}`
const UNQUOTED_SYNTAX = new RegExp(String.raw`\\.|"(?:\\.|[^"\\])*"|'[^']*'|${VARIABLE}`, 'g')
const QUOTED_SYNTAX = new RegExp(String.raw`\\["$\\]|${VARIABLE}`, 'g')

const splitWords = (text: string): string[] => text.match(WORD) ?? []

/** Replaces variables and removes quotes, which the parser leaves to its caller. */
function expand(text: string, variables: Variables, syntax = UNQUOTED_SYNTAX): string {
  return text.replace(syntax, (match) => {
    if (match.startsWith('\\')) return match.slice(1)
    if (match.startsWith("'")) return match.slice(1, -1)
    if (match.startsWith('"')) return expand(match.slice(1, -1), variables, QUOTED_SYNTAX)
    const reference = match.startsWith('${') ? match.slice(2, -1) : match.slice(1)
    const [, name, colon, operator, word = ''] = /^(\w+)(?:(:?)([-+])(.*))?$/.exec(reference) ?? []
    if (name === undefined) throw new InvalidInputError(`the substitution ${match} is not simulated`)
    const value = getOwnProperty(variables, name)
    const isSet = colon ? Boolean(value) : value !== undefined
    const usesWord = operator === (isSet ? '+' : '-')
    return usesWord ? expand(word, variables) : (value ?? '')
  })
}

/** As in Docker, whatever is not a JSON array of strings is in the shell form. */
function parseExecForm(text: string): string[] | undefined {
  const words = tryCall<unknown>(() => JSON.parse(text))
  return Array.isArray(words) && words.every((word) => typeof word === 'string') ? words : undefined
}

/** @param defaults The values for names without one. */
function parseAssignments(text: string, variables: Variables, defaults: Variables = {}): Variables {
  const assigned: Variables = {}
  for (const word of splitWords(text)) {
    const [name = '', ...parts] = expand(word, variables).split('=')
    const value = parts.length > 0 ? parts.join('=') : getOwnProperty(defaults, name)
    if (value !== undefined) assigned[name] = value
  }
  return assigned
}

/** The distribution that stands for each shell. */
const DISTRIBUTIONS = { ash: 'alpine', dash: 'debian' } as const

function createStage(image: string): DockerfileStage {
  const facts = findImageFacts(image)
  const entrypoint = facts.hasNodeEntryPoint ? ['node'] : []
  const shell = facts.shell ?? facts.builtOn?.shell
  const distribution = shell && DISTRIBUTIONS[shell]
  const config = { entrypoint, cmd: [], env: {}, workingDir: '/', stopSignal: 'SIGTERM', distribution }
  return { config, copies: [], args: {}, shell: ['/bin/sh', '-c'], hasOwnCmd: false }
}

function addCopies({ config, copies }: DockerfileStage, paths: readonly string[]): void {
  const destination = paths.at(-1) ?? ''
  const isFolder = /(?:^|\/)(?:\.?|s?bin)$/.test(destination)
  const target = posix.resolve(config.workingDir, destination) + (isFolder ? '/' : '')
  for (const source of paths.slice(0, -1)) copies.push({ source, target })
}

function applyInstruction(stage: DockerfileStage, keyword: string, text: string, globalArgs: Variables): void {
  const { config } = stage
  const variables = { PATH: DEFAULT_PATH, ...stage.args, ...config.env }
  switch (keyword) {
    case 'ARG':
      Object.assign(stage.args, parseAssignments(text, variables, globalArgs))
      break
    case 'ENV': {
      const [, name, value = ''] = /^([^\s=]+)\s+(.*)/.exec(text) ?? []
      const assigned = name === undefined ? parseAssignments(text, variables) : { [name]: expand(value, variables) }
      config.env = { ...config.env, ...assigned }
      break
    }
    case 'WORKDIR':
      config.workingDir = posix.resolve(config.workingDir, expand(text, variables))
      break
    case 'STOPSIGNAL':
      config.stopSignal = expand(text, variables)
      if (parseSignalName(config.stopSignal) === undefined)
        throw new InvalidInputError(`the signal ${config.stopSignal} is not simulated`)
      break
    case 'SHELL':
      stage.shell = parseExecForm(text) ?? stage.shell
      break
    case 'CMD':
      config.cmd = parseExecForm(text) ?? [...stage.shell, text]
      stage.hasOwnCmd = true
      break
    case 'ENTRYPOINT':
      config.entrypoint = parseExecForm(text) ?? [...stage.shell, text]
      if (!stage.hasOwnCmd) config.cmd = []
      break
    case 'ADD':
    case 'COPY':
      if (text.startsWith('<<')) break
      addCopies(
        stage,
        (parseExecForm(text) ?? splitWords(text)).map((word) => expand(word, variables)),
      )
  }
}

/** @throws {InvalidInputError} When there is no stage, or a setting cannot be read; gives `name` and the line. */
export function parseDockerfile(content: string, name: string): DockerfileStage {
  const globalArgs: Variables = {}
  const stages = new Map<string, DockerfileStage>()
  let stage: DockerfileStage | undefined
  for (const instruction of DockerfileParser.parse(content).getInstructions()) {
    const keyword = instruction.getKeyword()
    const text = instruction.getArgumentsContent() ?? ''
    try {
      if (keyword === 'FROM') {
        const [image = '', , alias] = splitWords(expand(text, globalArgs).toLowerCase())
        stage = { ...structuredClone(stages.get(image) ?? createStage(image)), hasOwnCmd: false }
        if (alias !== undefined) stages.set(alias, stage)
      } else if (stage !== undefined) applyInstruction(stage, keyword, text, globalArgs)
      else if (keyword === 'ARG') Object.assign(globalArgs, parseAssignments(text, globalArgs))
    } catch (error) {
      throw new InvalidInputError(`${name}:${instruction.getRange().start.line + 1}: ${getErrorMessage(error)}`)
    }
  }
  if (stage === undefined) throw new InvalidInputError(`${name} has no FROM instruction`)
  return stage
}
