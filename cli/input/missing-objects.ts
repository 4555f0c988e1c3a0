/**
 * What a command does about the objects that manifests need and lack, if the user has neither declared them under
 * `provided` nor passed `--assume-missing`. It goes on with placeholders, and says which.
 */

import { isOnlyName, toMissingObjects } from '#manifests/placeholders'
import { listPlatformObjects, type PlatformObject } from '#manifests/platform-objects'
import { formatObjectProblem } from '#manifests/source-position'
import type { Cluster } from '#runtime/cluster/cluster'
import { listUnmetReferences } from '#runtime/cluster/install/require-references'
import { formatCommandLine, type GivenFlag, redactCredentials } from '../output/rerun.ts'
import { pluralize } from '../output/terminal.ts'
import type { ConfigFlag } from './config.ts'
import { hasConfiguredManifests } from './configured-manifests.ts'
import { canBeReadAgain, type ManifestInput } from './manifests.ts'
import { INPUT_FLAGS } from './options.ts'

/** `why` and `inspect` assume only namespaces, because a missing object is often the answer that the user looks for. */
export type AssumedObjects = 'everything' | 'namespaces'

/** Lists the objects to assume, with probable mistakes first. What a container is expected to create is left to it. */
export function listAssumedObjects(cluster: Cluster, input: ManifestInput, assumes: AssumedObjects): PlatformObject[] {
  if (input.provided !== undefined || input.assumeMissing) return []
  const unmet = listUnmetReferences(cluster, input.manifests).filter(
    ({ key, kind }) => key === undefined && (assumes === 'everything' || kind === 'Namespace'),
  )
  // A run needs no image pull Secret, for example. But `provided` does, so a list for `provided` must be complete.
  if (unmet.every(({ isTolerated }) => isTolerated)) return []
  const objects = listPlatformObjects(toMissingObjects(unmet), input.manifests)
  return [...objects.filter(isProbableMistake), ...objects.filter((each) => !isProbableMistake(each))]
}

const isProbableMistake = ({ similarName }: PlatformObject): boolean => similarName !== undefined

export const withPlaceholders = (input: ManifestInput, assumed: readonly PlatformObject[]): ManifestInput => ({
  ...input,
  manifests: [...assumed.map(({ placeholder }) => placeholder).filter((each) => !isOnlyName(each)), ...input.manifests],
})

const MAX_NAMED_OBJECTS = 5

/** Names the assumed objects in one line, for a command that gives no verdict. */
export function formatAssumedObjects(assumed: readonly PlatformObject[]): string {
  const names = assumed.slice(0, MAX_NAMED_OBJECTS).map(({ name }) => name)
  const more = assumed.length > names.length ? ` and ${assumed.length - names.length} more` : ''
  return `The simulator assumed that your cluster has what the manifests lack: ${names.join(', ')}${more}.`
}

/** Explains why a run with placeholders is no pass. Each object has a line, in the form of an entry of `provided`. */
export function describeAssumedObjects(assumed: readonly PlatformObject[]): { message: string; details: string[] } {
  const details = assumed.map(({ name, keys, similarName, neededBy, path }) => {
    if (similarName !== undefined)
      return `Probably a mistake: ${formatObjectProblem(neededBy, `${name} does not exist; did you mean ${similarName}?`, path)}`
    return `${name}: [${keys.join(', ')}] # for ${neededBy.object.kind} ${neededBy.object.metadata.name}`
  })
  const message = `Your manifests need ${pluralize(assumed.length, 'object')} that they do not contain, so the run went on with placeholders:`
  return { message, details }
}

/** Says what to do about the ways in which the user's cluster may differ from the simulated one. */
export interface PlatformAdvice {
  /** Returns the lines that follow the list of the assumed objects. */
  forObjects(assumed: readonly PlatformObject[]): string[]
  /** The lines for a run in which pods cannot be scheduled. */
  readonly forNodes: readonly string[]
}

/** The command that the advice gives reads the manifests as the present one does. */
export function adviseOnPlatform(
  paths: readonly string[],
  given: readonly GivenFlag[],
  flags: ConfigFlag,
): PlatformAdvice {
  const file = flags.loadedConfig?.file
  const manifests = paths.map((path): GivenFlag => ['--manifests', path])
  const others = given.filter(([flag]) => INPUT_FLAGS.includes(flag)).map(redactCredentials)
  const canInit = paths.length > 0 && paths.every(canBeReadAgain)
  const command = `  ${formatCommandLine('init', [], [...manifests, ...others])}`

  const adviseOnDeclaring = (condition: string): string[] => {
    if (paths.length === 0) return [`${condition} list them under \`provided\` in ${file}.`]
    if (!canInit)
      return [`${condition} pass --assume-missing, or save the manifests and run: orrery init --manifests PATH`]
    return [`${condition} declare them and write your first tests with:`, command]
  }
  const forObjects = (assumed: readonly PlatformObject[]): string[] => {
    const hasMistakes = assumed.some(isProbableMistake)
    const lines = hasMistakes ? [MISTAKE_ADVICE] : []
    if (!assumed.every(isProbableMistake))
      lines.push(...adviseOnDeclaring(`If your cluster has ${hasMistakes ? 'the other' : 'these'} objects,`))
    if (paths.length > 0 && hasConfiguredManifests(flags))
      lines.push(`To use the manifests and the \`provided\` of ${file}, run this command without paths.`)
    return lines
  }
  const nodeProblem = "Some pods fit none of the simulated nodes. If your cluster's nodes are different,"
  const forNodes = canInit
    ? [`${nodeProblem} \`init\` derives node labels and sizes from your manifests:`, command]
    : [`${nodeProblem} describe them under \`nodePools\` in ${file ?? 'orrery.config.yaml'}.`]
  return { forObjects, forNodes }
}

const MISTAKE_ADVICE =
  'Correct each probable mistake in your manifests. If such a name is right, list it under `provided` in the config file yourself.'
