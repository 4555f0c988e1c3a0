/** Warnings for fields and kinds of other Kubernetes versions. The rest of the response stays that of kube-apiserver. */
import { decodeObject } from '#api/schema/decoding'
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import { getFieldReleaseHint, getKindReleaseHint } from '#api/versions/other-releases'

export const listFieldReleaseHints = ({ schema, custom }: ResourceInfo, body: unknown): readonly string[] =>
  custom === true || body === undefined
    ? []
    : decodeObject(schema, body).unknown.flatMap((path) => getFieldReleaseHint(schema, path) ?? [])

export function listKindReleaseHints({ features }: ApiProfile, path: string): readonly string[] {
  const [, group = '', plural = ''] = /^\/apis\/([^/]+)\/[^/]+\/(?:namespaces\/[^/]+\/)?([^/]+)/.exec(path) ?? []
  const hint = getKindReleaseHint(features.release, group, plural)
  return hint === undefined ? [] : [hint]
}
