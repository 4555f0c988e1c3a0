/** The Go types behind the JSON annotations of an autoscaling/v1 HorizontalPodAutoscaler. */

import { applyDefaults } from '../defaults/defaults.ts'
import { decodeObject } from '../schema/decoding.ts'
import type { Schema } from '../schema/schema.ts'

const struct = (properties: Readonly<Record<string, Schema>>): Schema => ({ type: 'object', properties })
const listOf = (items: Schema): Schema => ({ type: 'array', items })
const OPTIONAL_STRING: Schema = { type: 'string' }
const OPTIONAL_INT: Schema = { type: 'integer', format: 'int32' }
const STRING: Schema = { ...OPTIONAL_STRING, default: '' }
const INT: Schema = { ...OPTIONAL_INT, default: 0 }
const QUANTITY: Schema = { format: 'quantity' }
const SELECTOR = struct({
  matchLabels: { type: 'object', additionalProperties: STRING },
  matchExpressions: listOf(struct({ key: STRING, operator: STRING, values: listOf(STRING) })),
})
const SCALING_RULES = struct({
  StabilizationWindowSeconds: OPTIONAL_INT,
  SelectPolicy: OPTIONAL_STRING,
  Policies: listOf(struct({ Type: STRING, Value: INT, PeriodSeconds: INT })),
})

function describeMetrics(prefix: 'target' | 'current'): Schema {
  const [value, average] = [`${prefix}Value`, `${prefix}AverageValue`]
  const resource = { name: STRING, [`${prefix}AverageUtilization`]: OPTIONAL_INT, [average]: QUANTITY }
  const target = { ...struct({ kind: STRING, name: STRING, apiVersion: OPTIONAL_STRING }), default: {} }
  return listOf(
    struct({
      type: STRING,
      object: struct({ target, metricName: STRING, [value]: QUANTITY, selector: SELECTOR, averageValue: QUANTITY }),
      pods: struct({ metricName: STRING, [average]: QUANTITY, selector: SELECTOR }),
      resource: struct(resource),
      containerResource: struct({ ...resource, container: STRING }),
      external: struct({ metricName: STRING, metricSelector: SELECTOR, [value]: QUANTITY, [average]: QUANTITY }),
    }),
  )
}

const SCHEMAS = {
  metrics: describeMetrics('target'),
  'current-metrics': describeMetrics('current'),
  behavior: struct({ ScaleUp: SCALING_RULES, ScaleDown: SCALING_RULES }),
  conditions: listOf(
    struct({
      type: STRING,
      status: STRING,
      lastTransitionTime: { type: 'string', format: 'date-time' },
      reason: OPTIONAL_STRING,
      message: OPTIONAL_STRING,
    }),
  ),
}

/** Decodes the parsed JSON of an annotation. Returns undefined if it has a wrong type: upstream then ignores it. */
export function decodeHpaAnnotation(name: keyof typeof SCHEMAS, json: unknown): unknown {
  if (json === undefined || json === null) return undefined
  const schema = SCHEMAS[name]
  const { value, error } = decodeObject(schema, json)
  return error === undefined ? applyDefaults({ schema }, value) : undefined
}
