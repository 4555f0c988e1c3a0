/** Lists the names that users can write in a program, a config file or a command. */
import { readFileSync } from 'node:fs'
import type { CommandUnknownOpts } from '@commander-js/extra-typings'
import { SIMULATION_GAPS } from '#api/assumptions/features'
import { loadCommands } from '#cli/commands/index'
import { renderConfigSchema } from '#cli/dev/generate/config-schema'
import { WARNINGS } from '#runtime/cluster/config/warnings'
import { FAULT_KINDS, getAllFaultFields } from '#runtime/faults/kinds'
import { FINDING_CAUSES } from '#runtime/manifest-check/rules/index'

/** `pack.test.ts` keeps this report equal to the declarations of the packed package. */
const API_REPORT = new URL('../../e2e/package/api-report.md', import.meta.url)

/**
 * Returns sorted lines such as `command: run --json` and `export: kube-orrery ClusterOptions nodes`. After its sort,
 * each line has the owners of a name and then the name.
 */
export async function listPublicNames(): Promise<string[]> {
  const namesBySort = {
    assumption: Object.keys(SIMULATION_GAPS),
    command: (await loadCommands()).flatMap(listCommandNames),
    config: listConfigKeys(JSON.parse(renderConfigSchema())),
    export: listExports(readFileSync(API_REPORT, 'utf8')),
    fault: FAULT_KINDS.flatMap((kind) => withOwner(kind, Object.keys(getAllFaultFields(kind)))),
    finding: FINDING_CAUSES,
    warning: Object.keys(WARNINGS),
  }
  const lines = Object.entries(namesBySort).flatMap(([sort, names]) => names.map((name) => `${sort}: ${name}`))
  return [...new Set(lines)].sort()
}

const withOwner = (owner: string, names: readonly string[]): string[] => [
  owner,
  ...names.map((name) => `${owner} ${name}`),
]

function listCommandNames(command: CommandUnknownOpts): string[] {
  const options = command.options.filter(({ hidden }) => !hidden)
  const flags = options.flatMap(({ short, long, argChoices = [] }) => [
    ...(short === undefined ? [] : [short]),
    ...(long === undefined ? [] : withOwner(long, argChoices)),
  ])
  return withOwner(command.name(), [...flags, ...command.commands.flatMap(listCommandNames)])
}

/** Finds the keys at any depth of a JSON Schema, also inside lists, maps and alternatives. */
function listConfigKeys(schema: unknown): string[] {
  if (typeof schema !== 'object' || schema === null) return []
  const { properties = {}, ...keywords } = schema as { properties?: object }
  const keys = Object.entries(properties).flatMap(([key, value]) => withOwner(key, listConfigKeys(value)))
  return [...keys, ...Object.values(keywords).flatMap(listConfigKeys)]
}

function listExports(report: string): string[] {
  const sections = report.matchAll(/^## (\S+)\n\n```ts fragment\n(.*?)^```/gms)
  return [...sections].flatMap(([, entryPoint = '', code = '']) =>
    withOwner(entryPoint, code.split(/^(?=[a-z])/m).flatMap(listDeclaredNames)),
  )
}

/** Returns the name of a declaration, and its members. The options of a function or a method count as members. */
function listDeclaredNames(declaration: string): string[] {
  const [, name] = /^(?:(?:class|const|function|interface|namespace|type) )?([\w$]+)/.exec(declaration) ?? []
  if (name === undefined) return []
  const members = declaration.matchAll(/^ +(?:(?:readonly|get|static|const|function) )*([\w$]+)\??[:(<]/gm)
  const [, inherited] = /^\/\/ Members: (.*)/m.exec(declaration) ?? []
  return withOwner(name, [
    ...[...members].map(([, member = '']) => member),
    ...(inherited?.replaceAll('?', '').split(', ') ?? []),
  ])
}
