/** Loads the manifests, manifest folders and scenario modules named on the command line. */

import { withCustomResources } from '#api/schema/custom-resource'
import type { ApiProfile } from '#api/schema/schema'
import type { Scenario } from '#runtime/testing/scenario/scenario'
import { InvalidInputError } from '../../common/errors.ts'
import type { Config, ConfigFlag } from '../../input/config.ts'
import { loadNamedOrConfiguredManifests } from '../../input/configured-manifests.ts'
import { withConfiguredReleases } from '../../input/configured-releases.ts'
import { listExportedValues } from '../../input/import-module.ts'
import { expandInputPaths, type InputFlags, isManifestPath, type ManifestInput } from '../../input/manifests.ts'
import { toProgramReferences } from '../../input/programs.ts'
import { listPathScenarios, type PathScenario } from './model-scenarios.ts'
import { createNameNumbering } from './tasks.ts'
import { type DeclaredTest, loadTestFile } from './test-file.ts'

/** The manifests and scenarios found at the paths on a command line. */
export interface LoadedInputFiles extends ManifestInput {
  readonly scenarios: readonly LoadedScenario[]
}

/** A scenario and its source. If `model` is set, it represents that model, and `body` and `options` are empty. */
export interface LoadedScenario
  extends Scenario,
    Omit<DeclaredTest, 'scenario'>,
    Partial<Pick<PathScenario, 'createSystemUnderTest' | 'plannedCoverage' | 'finishPath'>> {
  /** The file that defines the scenario. Empty for the default scenarios of `--operator`. */
  readonly file: string
  /** Whether the file imports vitest or `node:test`. The CLI skips the hooks and ordinary tests of such a file. */
  readonly usesFramework?: boolean
  /** Whether the file declares tests for vitest or `node:test`, and does not only export scenarios. */
  readonly isInTestFile?: boolean
  /** The names of the file's tests that the CLI does not run. */
  readonly otherTests?: readonly string[]
  /** The names of the options of `scenarioTest` that the command does not apply. */
  readonly ignoredOptions?: readonly string[]
  /** The operator to run. Like the file, it comes only from the user, never from a recording or a queue. */
  readonly operatorCommand?: string | undefined
  /** The manifests of the command line or of the config file, which are applied before the scenario starts. */
  readonly initialManifests?: ManifestInput
  /** The config file of the command, which supplies default cluster options. */
  readonly config?: Config | undefined
}

export type LoadedModel = LoadedScenario & { readonly model: NonNullable<LoadedScenario['model']> }

export const isLoadedModel = (test: LoadedScenario | undefined): test is LoadedModel => test?.model !== undefined

export interface LoadFlags extends InputFlags, ConfigFlag {
  readonly operator?: string | undefined
  /** Whether a file of vitest or `node:test` gets nothing from the config file, as under its runner. */
  readonly imitatesTestRunner?: boolean
}

/**
 * Loads the files. If neither they nor a scenario name any manifests, those of the config file are loaded.
 *
 * @throws {InvalidInputError} When any file is invalid; lists the problems of all manifests.
 */
export async function loadInputFiles(
  paths: readonly string[],
  profile: ApiProfile,
  givenFlags: LoadFlags = {},
): Promise<LoadedInputFiles> {
  const roots = expandInputPaths(paths)
  const scenarioFiles = [...roots.keys()].filter((file) => !isManifestPath(file))
  const manifestRoots = new Map([...roots].filter(([file]) => isManifestPath(file)))
  const scenarios: LoadedScenario[] = []
  const hasOperator = givenFlags.operator !== undefined
  for (const file of scenarioFiles) scenarios.push(...(await loadScenarios(file, { hasOperator })))
  const ignoresConfig = givenFlags.imitatesTestRunner && scenarios.some(({ isInTestFile }) => isInTestFile)
  const flags = ignoresConfig ? { ...givenFlags, loadedConfig: undefined } : givenFlags
  const resources = new Set(
    scenarios.flatMap(({ options }) =>
      [options, ...(options.controllers ?? [])].flatMap((each) => each.resources ?? []),
    ),
  )
  const api = withCustomResources(profile, [...resources])
  const readingFlags = {
    ...flags,
    allowsUpdates: hasOperator && scenarios.length === 0,
    needsWholeChart: hasOperator || scenarios.length > 0,
  }
  // A test that names manifests, as with `loadConfig`, must not get those of the config file a second time.
  const takesConfigured = (test: LoadedScenario): boolean => !test.model && test.options.manifests === undefined
  const usesConfig =
    !hasOperator && (manifestRoots.size > 0 || scenarios.length === 0 || scenarios.some(takesConfigured))
  const loaded = loadNamedOrConfiguredManifests(
    manifestRoots,
    api,
    usesConfig ? readingFlags : { ...readingFlags, loadedConfig: undefined },
  )
  const hasReleases = usesConfig && manifestRoots.size === 0 && scenarios.length > 0
  const input = hasReleases ? withConfiguredReleases(loaded, api, readingFlags) : loaded
  const getManifests = (test: LoadedScenario): ManifestInput => {
    if (manifestRoots.size > 0 || takesConfigured(test)) return input
    return { manifests: [], ...(flags.namespace && { namespace: flags.namespace }) }
  }
  return {
    ...input,
    scenarios: scenarios.map((test) => ({ ...test, initialManifests: getManifests(test), config: flags.loadedConfig })),
  }
}

/**
 * Returns the scenarios and models that a module exports or declares as tests, even skipped ones.
 *
 * @param options.hasOperator Makes each path of a model a scenario of its own.
 * @throws {InvalidInputError} When the module cannot be loaded, or its scenarios are missing or invalid.
 */
export async function loadScenarios(file: string, { hasOperator = false } = {}): Promise<LoadedScenario[]> {
  const { tests, exported, otherTests, usesFramework } = await loadTestFile(file)
  const declared = tests.flatMap(({ scenario, model, ...test }) => (scenario ? { ...scenario, ...test } : []))
  const isDeclared = ({ name, body }: Scenario): boolean =>
    declared.some((other) => other.name === name && other.body === body)
  const scripted = [
    ...declared,
    ...listExportedValues(exported)
      .filter(isScenario)
      .filter((each) => !isDeclared(each)),
  ]
  const scenarios = [...scripted, ...(hasOperator ? listModelPaths(tests) : listModels(tests, scripted))]
  for (const { name, options, body } of scenarios) {
    if (typeof name !== 'string' || typeof options !== 'object' || options === null || typeof body !== 'function')
      throw new InvalidInputError(
        `${file}: scenario takes a name, cluster options and a function: scenario('…', {}, ({ run }) => …)`,
      )
    if (scenarios.some((other) => other.name === name && (other.body !== body || other.options !== options)))
      throw new InvalidInputError(`${file}: two scenarios are named "${name}"; give each its own name`)
  }
  if (scenarios.length === 0)
    throw new InvalidInputError(
      `${file}: exports no scenario; for example: export default scenario('…', {}, ({ run }) => …). ` +
        'A file that calls scenarioTest also works, and orrery test also accepts a file with a model.',
    )
  return scenarios.map((scenario) => ({
    ...scenario,
    options: toProgramReferences(scenario.options),
    file,
    otherTests,
    usesFramework,
    isInTestFile: declared.length + otherTests.length > 0,
  }))
}

const listModelPaths = (tests: readonly DeclaredTest[]): PathScenario[] =>
  tests.flatMap(({ scenario, model, ...test }) =>
    model ? listPathScenarios(model).map((path) => ({ ...path, ...test })) : [],
  )

/** Names each model after its machine, with a number if one of `scenarios` or an earlier model has that name. */
function listModels(tests: readonly DeclaredTest[], scenarios: readonly Scenario[]): Omit<LoadedScenario, 'file'>[] {
  const makeUnique = createNameNumbering()
  for (const { name } of scenarios) makeUnique(name)
  return tests.flatMap(({ scenario, ...test }) =>
    test.model
      ? { ...test, name: makeUnique(test.model.machine?.id ?? 'model'), options: {}, body: () => undefined }
      : [],
  )
}

const isScenario = (value: unknown): value is Scenario =>
  typeof value === 'object' && value !== null && 'body' in value && 'name' in value
