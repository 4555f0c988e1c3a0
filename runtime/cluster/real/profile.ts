/** Describes the API of a real server, from its version and its discovery. */
import { withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByGvr, type Schema } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { KUBERNETES_VERSIONS, NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import type { RealConnection } from '../real-connection/connection.ts'

const ANY_OBJECT: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }

/** Only the server validates custom resources, and all objects if the simulator does not know its release. */
export function createServerProfile({ server, resources }: Pick<RealConnection, 'server' | 'resources'>): ApiProfile {
  const release = KUBERNETES_VERSIONS.find((each) => server.version.startsWith(`v${each}.`))
  let builtIn = getApiProfile(resolveFeatures({ kubernetesVersion: release ?? NEWEST_KUBERNETES_VERSION }))
  if (release === undefined)
    builtIn = { ...builtIn, resources: builtIn.resources.map((each) => ({ ...each, schema: ANY_OBJECT })) }
  const others = resources
    .flatMap((each) => [each.version, ...(each.otherVersions ?? [])].map((version) => ({ ...each, version })))
    .filter(({ group, version, plural }) => !findResourceByGvr(builtIn, group, version, plural))
  return withCustomResources(builtIn, others)
}
