import { expect, onTestFinished, test, vi } from 'vitest'
import { CelEnvironment } from '#api/cel/engine'
import { validateCrdCelRules } from '#api/validation/crd/cel-rules'
import type { CrdValidationRule, JsonSchemaProps } from '#api/validation/crd/json-schema-props'
import { resolveFeatures } from '#api/versions/features'
import { collectValidationErrors } from '../collect-errors.ts'

const schemaWithRule = (rule: CrdValidationRule): JsonSchemaProps => ({
  type: 'object',
  properties: { a: { type: 'integer' } },
  'x-kubernetes-validations': [rule],
})
const validate = (schema: JsonSchemaProps) =>
  collectValidationErrors((errorList) =>
    validateCrdCelRules(errorList, 's', schema, resolveFeatures({ kubernetesVersion: '1.32' })),
  )
const RULE_PATH = 's.properties[p].x-kubernetes-validations[0]'
const wrapInObject = (p: JsonSchemaProps): JsonSchemaProps => ({ type: 'object', properties: { p } })

test('a rule must type-check against its schema and return a bool', () => {
  expect(
    validate(wrapInObject(schemaWithRule({ rule: 'self.a > 1', messageExpression: "'is ' + string(self.a)" }))),
  ).toEqual([])
  expect(validate(wrapInObject(schemaWithRule({ rule: 'self.b > 1' })))).toEqual([
    expect.stringMatching(/^s\.properties\[p].*\.rule: Invalid value: apiextensions\.Validation.*undefined field 'b'/),
  ])
  expect(validate(wrapInObject(schemaWithRule({ rule: 'self.a' })))).toEqual([
    expect.stringMatching(/OptionalOldSelf:\(\*bool\)\(nil\)}: cel expression must evaluate to a bool$/),
  ])
})
test('messageExpression must compile and return a string', () => {
  const [error, ...otherErrors] = validate(wrapInObject(schemaWithRule({ rule: 'true', messageExpression: 'self.a' })))
  expect(error).toMatch(/\.messageExpression: Invalid value: .*: messageExpression must evaluate to a string$/)
  expect(otherErrors).toEqual([])
  expect(validate(wrapInObject(schemaWithRule({ rule: 'true', messageExpression: 'b' })))).toEqual([
    expect.stringContaining("messageExpression compilation failed: ERROR: <input>:1:1: undeclared reference to 'b'"),
  ])
})
test('oldSelf is allowed only where values can be correlated', () => {
  const transitionRule = { rule: 'self.a >= oldSelf.a' }
  const list = (overrides: JsonSchemaProps): JsonSchemaProps =>
    wrapInObject({ type: 'array', items: schemaWithRule(transitionRule), ...overrides })
  expect(validate(wrapInObject(schemaWithRule(transitionRule)))).toEqual([])
  expect(validate(list({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['a'] }))).toEqual([])
  expect(validate(list({}))).toEqual([
    's.properties[p].items.x-kubernetes-validations[0].rule: Invalid value: "self.a >= oldSelf.a": ' +
      'oldSelf cannot be used on the uncorrelatable portion of the schema within s.properties[p]',
  ])
})
test('optionalOldSelf requires a rule that uses oldSelf', () => {
  expect(
    validate(wrapInObject(schemaWithRule({ rule: '!oldSelf.hasValue() || self.a > 1', optionalOldSelf: true }))),
  ).toEqual([])
  expect(validate(wrapInObject(schemaWithRule({ rule: 'self.a > 1', optionalOldSelf: true })))).toEqual([
    `${RULE_PATH}.optionalOldSelf: Invalid value: true: may not be set if oldSelf is not used in rule`,
  ])
})
test('a root rule can read kind and metadata.name, but not metadata.uid', () => {
  const schema = { ...schemaWithRule({ rule: "self.metadata.name != 'x' && self.kind != ''" }) }
  expect(validate(schema)).toEqual([])
  expect(validate({ ...schema, 'x-kubernetes-validations': [{ rule: 'self.metadata.uid' }] })).toHaveLength(1)
})
test.each([
  [[{ rule: 'self.a > 1' }], 1],
  [[{ rule: 'self.a > oldSelf.a' }, { rule: 'oldSelf.hasValue()', optionalOldSelf: true }], 3],
])('any number of the rules %j declare the schema %i times', (rules, count) => {
  const declare = vi.spyOn(CelEnvironment.prototype, 'withVariables')
  onTestFinished(() => declare.mockRestore())
  expect(
    validate({ ...schemaWithRule({ rule: 'true' }), 'x-kubernetes-validations': [...rules, ...rules, ...rules] }),
  ).toEqual([])
  expect(declare).toHaveBeenCalledTimes(count)
})
