import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import type { CelProgram, CelTypeDeclaration } from '#api/cel/engine'
import { estimateCelCost } from '#api/cel/estimated-cost'
import { getKubernetesCelEnvironment } from '#api/cel/kubernetes'
import { CEL_COST_LIMIT_EXCEEDED, CEL_OUT_OF_BUDGET } from '#api/cel/runtime-cost'
import { schemaToCelType } from '#api/cel/structural'
import type { Schema } from '#api/schema/schema'
import { validateCrdCelRules } from '#api/validation/crd/cel-rules'
import { validateCustomResourceCelRules } from '#api/validation/custom-resources/cel-rules'
import type { ErrorList } from '#api/validation/field-errors'
import { resolveFeatures } from '#api/versions/features'

const compile = (rule: string, self: CelTypeDeclaration = 'dyn') =>
  getKubernetesCelEnvironment().withVariables({ self }).compile(rule) as CelProgram
const integers = (length: number) => Array.from({ length }, (_, i) => BigInt(i))
const withRule = (schema: Schema, rule: string): Schema => ({ ...schema, 'x-kubernetes-validations': [{ rule }] })

describe('the static estimate', () => {
  // These costs were derived from the budget factors that kube-apiserver 1.32.3 reported.
  const { schema, costs } = JSON.parse(readFileSync(new URL('estimated-costs.json', import.meta.url), 'utf8')) as {
    schema: Schema
    costs: Record<string, number>
  }
  test.each(Object.entries(costs))('%s costs %d', (rule, cost) => {
    expect(estimateCelCost(compile(rule, schemaToCelType(schema)).ast, schema)).toBe(cost)
  })

  function collectErrors(spec: Schema): readonly string[] {
    const errors: ErrorList = []
    validateCrdCelRules(
      errors,
      'schema',
      { type: 'object', properties: { spec } },
      resolveFeatures({ kubernetesVersion: '1.32' }),
    )
    return errors.map(({ message }) => message.replace(/ \(try.*/, ''))
  }
  test('rejects nested loops over an unbounded list only', () => {
    const list = withRule({ type: 'array', items: { type: 'integer' } }, 'self.all(a, self.all(b, a + b >= 0))')
    expect(collectErrors({ ...list, maxItems: 64 })).toEqual([])
    expect(collectErrors(list)).toEqual([
      'Forbidden: estimated rule cost exceeds budget by factor of more than 100x',
      'Forbidden: contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema',
      'Forbidden: x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by factor of more than 100x',
    ])
  })
  test('multiplies by the number of times that a rule can run', () => {
    const items = withRule({ type: 'integer' }, 'self > 0')
    expect(collectErrors({ type: 'array', items })).toEqual([])
    expect(collectErrors({ type: 'array', items, maxItems: 5_000_000 })).toEqual([])
    expect(collectErrors({ type: 'array', items, maxItems: 5_000_005 })).toEqual([
      'Forbidden: estimated rule cost exceeds budget by factor of 1.000001x',
    ])
  })
})

describe('the run-time limit', () => {
  test('is reached where kube-apiserver 1.32.3 reaches it', () => {
    const program = compile('self.all(a, self.all(b, a + b >= 0))')
    expect(program.run({ self: integers(380) })).toEqual({ problem: CEL_COST_LIMIT_EXCEEDED })
    expect(program.run({ self: integers(374) })).toEqual({ value: true })
  })
  test.each([
    ['an absorbed error', 'self.all(a, self.all(b, self.all(c, true))) || true'],
    ['a doubling string', `['a']${'.map(x, x + x)'.repeat(40)}.size() > 0`],
    ['a doubling list', `[[self]]${'.map(x, x + x)'.repeat(40)}.size() > 0`],
    ['comparing shared structure', `[1]${'.map(x, [x, x])'.repeat(40)} == [1]${'.map(x, [x, x])'.repeat(40)}`],
  ])('stops %s', (_, rule) => {
    expect(compile(rule).run({ self: integers(1_000) })).toEqual({
      problem: expect.stringMatching(/cost (limit|budget)/),
    })
  })
  test('ends the validation of a custom resource', () => {
    const spec: Schema = { type: 'array', items: withRule({ type: 'string' }, 'self.contains(self)') }
    const validate = (count: number, length: number): ErrorList => {
      const errors: ErrorList = []
      validateCustomResourceCelRules(
        errors,
        { type: 'object', properties: { spec } },
        { spec: Array(count).fill('a'.repeat(length)) },
      )
      return errors
    }
    expect(validate(10, 9_990)).toEqual([])
    expect(validate(20, 9_990)).toMatchObject([
      { field: 'spec[10]', message: expect.stringContaining(CEL_OUT_OF_BUDGET) },
    ])
    expect(validate(2, 10_000)).toMatchObject([
      { field: 'spec[0]', message: expect.stringContaining('call cost exceeds limit') },
    ])
  })
  test.each([
    ['digits', '1'.repeat(100_000)],
    ['units', `${'111s'.repeat(100)}x`],
  ])('a malformed duration with many %s does not backtrack', (_, self) => {
    expect(compile('duration(self)').run({ self })).toEqual({ problem: expect.stringContaining('conversion error') })
  })
})

test('has() tests a field of a list item', () => {
  const type: CelTypeDeclaration = ['list', { label: 'string' }]
  expect(compile('has(self[0].label)', type).type).toBe('bool')
  expect(compile('has(self[0].other)', type)).toEqual({ problem: expect.stringContaining("undefined field 'other'") })
  expect(compile('[0, 1].map(i, has(self[i].label))').run({ self: [{ label: 'a' }, {}] })).toEqual({
    value: [true, false],
  })
})
