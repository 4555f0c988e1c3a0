/** Tracks a DaemonSet's template generation in an annotation (pkg/registry/apps/daemonset). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

const TEMPLATE_GENERATION_ANNOTATION = 'deprecated.daemonset.template.generation'
type DaemonSet = ApiObject & { readonly spec?: { readonly template?: unknown }; readonly status?: unknown }

const getTemplateGeneration = ({ metadata }: ApiObject): number =>
  Number(metadata.annotations?.[TEMPLATE_GENERATION_ANNOTATION] ?? 0)

/** Returns Go's error for an annotation that is not an integer, which upstream detects while decoding. */
export function checkTemplateGeneration({ annotations }: ApiObject['metadata']): string | undefined {
  const text = annotations?.[TEMPLATE_GENERATION_ANNOTATION] ?? '0'
  const prefix = `strconv.ParseInt: parsing ${JSON.stringify(text)}`
  if (!/^[+-]?\d+$/.test(text)) return `${prefix}: invalid syntax`
  return Math.abs(Number(text)) > 2 ** 63 ? `${prefix}: value out of range` : undefined
}

function setTemplateGeneration(object: ApiObject, generation: number): ApiObject {
  if (getTemplateGeneration(object) === generation) return object
  const annotations = { ...object.metadata.annotations, [TEMPLATE_GENERATION_ANNOTATION]: String(generation) }
  return { ...object, metadata: { ...object.metadata, annotations } } as ApiObject
}

/** Extends a strategy to maintain the template generation annotation, overwriting any value from the client. */
export const withTemplateGeneration = ({
  prepareForCreate,
  prepareForUpdate,
}: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForCreate: (object) => setTemplateGeneration(prepareForCreate(object), 1),
  prepareForUpdate(next, previous) {
    const isSame = deepEqual((next as DaemonSet).spec?.template, (previous as DaemonSet).spec?.template)
    return setTemplateGeneration(prepareForUpdate(next, previous), getTemplateGeneration(previous) + (isSame ? 0 : 1))
  },
})
