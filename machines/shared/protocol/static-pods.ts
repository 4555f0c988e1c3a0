/** Static pods, which a kubelet runs from its manifest directory, and the mirror pods that show them in the API. */
import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import type { ApiObject, Pod } from './objects.ts'

/** On a mirror pod, the UID of its static pod. */
export const MIRROR_POD_ANNOTATION = 'kubernetes.io/config.mirror'
export const POD_SOURCE_ANNOTATION = 'kubernetes.io/config.source'

/** Returns the UID of the static pod that an object mirrors, or undefined if it is no mirror pod. */
export const getMirroredUid = (pod: ApiObject | undefined): string | undefined =>
  pod?.metadata.annotations?.[MIRROR_POD_ANNOTATION]
/** True for a static pod and for its mirror. */
export const isStaticPod = (pod: ApiObject | undefined): boolean =>
  pod?.metadata.annotations?.[POD_SOURCE_ANNOTATION] === 'file'

/** Tells a kubelet that a file in its manifest directory was written, or removed if `pod` is absent. */
export interface StaticPodManifestChanged {
  readonly type: 'manifest.changed'
  /** `namespace/name`, with the node's name as a suffix. */
  readonly key: string
  /** Defaulted and validated, with its hash as UID. */
  readonly pod?: Pod
  /** Reports the fields of the manifest that the release drops or only stores. */
  readonly notes?: readonly RecordDiagnosticNoteEffect[]
}
