/** Validation of RuntimeClasses. */

import type { core, runtimes } from '#protocol/objects'
import { validateDns1123Label } from '../common/formats.ts'
import { validateLabels } from '../common/labels.ts'
import { validateTolerations } from '../core/pod/affinity.ts'
import { validateResourceRequirements } from '../core/resources.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldDuplicate,
  fieldInvalid,
  GoLiteral,
} from '../field-errors.ts'

type RuntimeClass = Partial<runtimes.RuntimeClass>

export function validateRuntimeClass(errors: ErrorList, { handler = '', overhead, scheduling }: RuntimeClass): void {
  addInvalidFieldErrors(errors, 'handler', handler, validateDns1123Label(handler))
  if (overhead?.podFixed !== undefined) validateResourceRequirements(errors, 'overhead', { limits: overhead.podFixed })
  validateLabels(errors, 'scheduling.nodeSelector', scheduling?.nodeSelector)
  validateSchedulingTolerations(errors, scheduling?.tolerations ?? [])
}

function validateSchedulingTolerations(errors: ErrorList, tolerations: readonly core.Toleration[]): void {
  // Upstream repeats the field name in this path.
  validateTolerations(errors, 'scheduling.tolerations.tolerations', tolerations)
  const seen = new Set<string>()
  for (const [i, toleration] of tolerations.entries()) {
    const [key, operator, value, effect] = (['key', 'operator', 'value', 'effect'] as const).map((name) =>
      JSON.stringify(toleration[name] ?? ''),
    )
    const text = `core.Toleration{Key:${key}, Operator:${operator}, Value:${value}, Effect:${effect}, TolerationSeconds:(*int64)(nil)}`
    if (seen.has(text)) errors.push(fieldDuplicate(`scheduling.tolerations[${i}]`, new GoLiteral(text)))
    seen.add(text)
  }
}

export function validateRuntimeClassUpdate(errors: ErrorList, next: RuntimeClass, previous: RuntimeClass): void {
  validateRuntimeClass(errors, next)
  if (next.handler !== previous.handler)
    errors.push(fieldInvalid('handler', next.handler ?? '', FIELD_IMMUTABLE_MESSAGE))
}
