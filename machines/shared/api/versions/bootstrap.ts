/** The objects that every new cluster of a release contains. */
import { bootstrap } from './data/bootstrap.generated.ts'
import { selectRelease } from './marks.ts'
import type { KubernetesVersion } from './releases.ts'

export interface BootstrapManifest {
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly labels?: Readonly<Record<string, string>>
  }
  readonly [part: string]: unknown
}

/** Returns the objects with their resource names, in creation order. */
export const listBootstrapManifests = (release: KubernetesVersion): readonly (readonly [string, BootstrapManifest])[] =>
  Object.entries(selectRelease<BootstrapManifest>(bootstrap, release)).map(([key, manifest]) => [
    key.slice(0, key.indexOf('/')),
    manifest,
  ])
