import { describe, expect, test } from 'vitest'
import type { CelValidationRule, Schema } from '#api/schema/schema'
import { validateCustomResourceCelRules } from '#api/validation/custom-resources/cel-rules'
import { fieldRequired } from '#api/validation/field-errors'
import { collectValidationErrors } from '../collect-errors.ts'

const schemaWithRules = (type: Schema['type'], rules: readonly CelValidationRule[], more: Schema = {}): Schema => ({
  ...(type === undefined ? {} : { type }),
  'x-kubernetes-validations': rules,
  ...more,
})
const rootSchema = (spec: Schema): Schema => ({ type: 'object', properties: { spec } })
const labels: Schema = { type: 'object', additionalProperties: { type: 'string' } }
const size: Schema = { type: 'object', properties: { min: { type: 'integer' }, max: { type: 'integer' }, labels } }
const validate = (schema: Schema, object: object, previous?: object) =>
  collectValidationErrors((errorList) => validateCustomResourceCelRules(errorList, schema, object, previous))

describe('a violated rule', () => {
  const validateViolation = (rule: Partial<CelValidationRule>) =>
    validate(rootSchema(schemaWithRules('object', [{ rule: 'self.min <= self.max', ...rule }], size)), {
      spec: { min: 2, max: 1 },
    })
  test.each<[string, Partial<CelValidationRule>, string]>([
    ['reports its expression by default', {}, 'spec: Invalid value: "object": failed rule: self.min <= self.max'],
    ['reports its message', { message: ' too small ' }, 'spec: Invalid value: "object": too small'],
    [
      'evaluates its messageExpression',
      { messageExpression: "'below ' + string(self.min)", message: 'm' },
      'spec: Invalid value: "object": below 2',
    ],
    ['falls back on its message', { messageExpression: 'self.nope', message: 'm' }, 'spec: Invalid value: "object": m'],
    [
      'ignores a blank messageExpression result',
      { messageExpression: "' '", message: 'm' },
      'spec: Invalid value: "object": m',
    ],
    ['names a field', { fieldPath: '.max', message: 'm' }, 'spec.max: Invalid value: "object": m'],
    ['names a key', { fieldPath: ".labels['a b']", message: 'm' }, 'spec.labels[a b]: Invalid value: "object": m'],
    ['reports reason Forbidden', { reason: 'FieldValueForbidden', message: 'm' }, 'spec: Forbidden: m'],
    ['reports reason Required', { reason: 'FieldValueRequired', message: 'm' }, 'spec: Required value: m'],
    ['reports reason Duplicate', { reason: 'FieldValueDuplicate', message: 'm' }, 'spec: Duplicate value: "object"'],
  ])('%s', (_, rule, expected) => expect(validateViolation(rule)).toEqual([expected]))
})

test('reports nothing for a satisfied rule or an absent value', () => {
  const schema = rootSchema(schemaWithRules('object', [{ rule: 'self.min <= self.max' }], size))
  expect(validate(schema, { spec: { min: 1, max: 1 } })).toEqual([])
  expect(validate(schema, {})).toEqual([])
  expect(validate(rootSchema(size), { spec: { min: 2, max: 1 } })).toEqual([])
})
test('reports evaluation errors', () => {
  const schema = rootSchema(schemaWithRules('object', [{ rule: 'self.min <= self.max' }], size))
  expect(validate(schema, { spec: { min: 1 } })).toEqual([
    'spec: Invalid value: "object": no such key: max evaluating rule: self.min <= self.max',
  ])
  const port = rootSchema(
    schemaWithRules(undefined, [{ rule: 'self > 1', message: 'm' }], { 'x-kubernetes-int-or-string': true }),
  )
  expect(validate(port, { spec: 'http' })).toEqual([
    `spec: Invalid value: "": 'no such overload': call arguments did not match a supported operator, function or macro signature for rule: m`,
  ])
})
test('evaluates rules on list items, map values and the root object', () => {
  const even = schemaWithRules('integer', [{ rule: 'self % 2 == 0' }])
  const schema = schemaWithRules('object', [{ rule: "self.metadata.name != 'x'" }], {
    properties: {
      list: { type: 'array', items: even },
      map: { type: 'object', additionalProperties: even },
      either: { type: 'integer', allOf: [{ 'x-kubernetes-validations': [{ rule: 'self > 0' }] }] },
    },
  })
  expect(validate(schema, { metadata: { name: 'x' }, list: [2, 3], map: { a: 1, b: 2 }, either: 0 })).toEqual([
    '<nil>: Invalid value: "object": failed rule: self.metadata.name != \'x\'',
    'list[1]: Invalid value: "integer": failed rule: self % 2 == 0',
    'map[a]: Invalid value: "integer": failed rule: self % 2 == 0',
    'either: Invalid value: "integer": failed rule: self > 0',
  ])
})

describe('an update', () => {
  const immutableString = schemaWithRules('string', [{ rule: 'self == oldSelf', message: 'is fixed' }])
  test('evaluates transition rules only when there is an old value', () => {
    expect(validate(rootSchema(immutableString), { spec: 'b' }, { spec: 'a' })).toEqual([
      'spec: Invalid value: "string": is fixed',
    ])
    expect(validate(rootSchema(immutableString), { spec: 'a' }, { spec: 'a' })).toEqual([])
    expect(validate(rootSchema(immutableString), { spec: 'b' })).toEqual([])
    expect(validate(rootSchema(immutableString), { spec: 'b' }, {})).toEqual([])
  })
  test('evaluates optionalOldSelf rules without an old value', () => {
    const rule = { rule: "oldSelf.hasValue() || self == 'first'", optionalOldSelf: true }
    const schema = rootSchema(schemaWithRules('string', [rule]))
    expect(validate(schema, { spec: 'b' })).toHaveLength(1)
    expect(validate(schema, { spec: 'first' })).toEqual([])
    expect(validate(schema, { spec: 'b' }, { spec: 'a' })).toEqual([])
  })
  test('correlates list items by their map keys', () => {
    const item: Schema = { type: 'object', properties: { name: { type: 'string' }, at: immutableString } }
    const list = (more: Schema): Schema => rootSchema({ type: 'array', items: item, ...more })
    const keyed = list({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    const [next, previous] = [
      { spec: [{ name: 'b', at: '2' }] },
      {
        spec: [
          { name: 'a', at: '0' },
          { name: 'b', at: '1' },
        ],
      },
    ]
    expect(validate(keyed, next, previous)).toEqual(['spec[0].at: Invalid value: "string": is fixed'])
    expect(validate(list({}), next, previous)).toEqual([])
  })
  test('is not rejected for unchanged invalid values', () => {
    const schema = rootSchema(schemaWithRules('object', [{ rule: 'self.min <= self.max' }], size))
    const bad = { min: 2, max: 1 }
    expect(validate(schema, { spec: bad, other: 1 }, { spec: { ...bad } })).toEqual([])
    expect(validate(schema, { spec: { ...bad, min: 3 } }, { spec: bad })).toHaveLength(1)
  })
})

test('skips CEL rules when the object has blocking schema errors', () => {
  const schema = rootSchema(schemaWithRules('object', [{ rule: 'false' }], size))
  const validateAfterError = (errorList: Parameters<typeof validateCustomResourceCelRules>[0]) => {
    errorList.push(fieldRequired('spec.min'))
    validateCustomResourceCelRules(errorList, schema, { spec: {} })
  }
  expect(collectValidationErrors(validateAfterError)).toEqual([
    'spec.min: Required value',
    expect.stringMatching(/^<nil>: Invalid value: "null": some validation rules were not checked/),
  ])
})

describe('set and map lists', () => {
  const integer: Schema = { type: 'integer' }
  const s: Schema = { type: 'array', 'x-kubernetes-list-type': 'set', items: integer }
  const m: Schema = {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['k'],
    items: { type: 'object', properties: { k: integer, v: integer } },
  }
  const items: Schema = { type: 'object', properties: { s, m, atomic: { type: 'array', items: integer } } }
  const a = { k: 1, v: 1 }
  const b = { k: 2, v: 2 }
  const spec = [
    { s: [1, 2], m: [a, b] },
    { s: [2, 1], m: [b, a] },
    { s: [2, 3], m: [a, { k: 2, v: 9 }] },
  ]

  // The results are those of kube-apiserver 1.34.3.
  test.each([
    ['self[0].s == self[1].s', true],
    ['self[0].s == [2, 1]', true],
    ['[2, 1] == self[0].s', false],
    ['self[0].s != self[1].s', false],
    ['self[0].s == self[2].s', false],
    ['self[0].m == self[1].m', true],
    ['self[0].m == self[2].m', false],
    ['self[0] == self[1]', true],
    ['self[0] == self[2]', false],
    ['self[0].s + self[2].s == [3, 2, 1]', true],
    ['(self[0].m + self[2].m).map(e, e.v) == [1, 9]', true],
    ['self[1] in [self[0]]', true],
  ])('%s is %s', (rule, holds) => {
    const errors = validate(rootSchema(schemaWithRules('array', [{ rule }], { items })), { spec })
    expect(errors).toEqual(holds ? [] : [`spec: Invalid value: "array": failed rule: ${rule}`])
  })

  test.each([
    ['s', [2, 1], 0],
    ['s', [1, 3], 1],
    ['atomic', [1, 2], 0],
    ['atomic', [2, 1], 1],
  ])('an immutable object whose list %s goes from [1, 2] to %j has %d errors', (field, list, count) => {
    const schema = rootSchema(schemaWithRules('object', [{ rule: 'self == oldSelf' }], items))
    expect(validate(schema, { spec: { [field]: list } }, { spec: { [field]: [1, 2] } })).toHaveLength(count)
  })
})
