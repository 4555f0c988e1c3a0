/** The Go structs of a release's pod template. */
import { structs } from './data/structs.generated.ts'
import { selectRelease } from './marks.ts'
import type { KubernetesVersion } from './releases.ts'

/** Fields by struct and Go name, in declaration order. The JSON name of an inlined struct is empty. */
export type GoStructs = Readonly<Record<string, Readonly<Record<string, readonly [type: string, json: string]>>>>

export const getTemplateStructs = (release: KubernetesVersion): GoStructs => selectRelease(structs, release)
