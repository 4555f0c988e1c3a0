import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { getAdmissionCelCompileEnvironment, getAdmissionCelRuntimeEnvironment } from '#api/cel/admission'
import { getKubernetesCelEnvironment } from '#api/cel/kubernetes'
import { celValueToString } from '#api/cel/library/conversions'
import { toCelValue } from '#api/cel/values'
import { resolveFeatures } from '#api/versions/features'

/** A result recorded from cel-go v0.22.0 in the k8s.io/apiserver v0.32.5 environment for new expressions. */
interface RecordedResult {
  readonly expression: string
  readonly refused?: string
  readonly fails?: string
  readonly value?: unknown
}
const [first, ...recordedResults] = readFileSync(new URL('answers-of-cel-go.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as RecordedResult & { readonly variables: Readonly<Record<string, unknown>> })
const variables = Object.fromEntries(
  Object.entries(first?.variables ?? {}).map(([name, value]) => [name, toCelValue(value)]),
)

function evaluate(expression: string): RecordedResult {
  const checked = getAdmissionCelCompileEnvironment({
    features: resolveFeatures({ kubernetesVersion: '1.32' }),
    params: true,
    authorizer: false,
  }).compile(expression)
  if ('problem' in checked) return { expression, refused: checked.problem }
  const program = getAdmissionCelRuntimeEnvironment().compile(expression)
  const result = 'problem' in program ? program : program.run(variables)
  return 'problem' in result ? { expression, fails: result.problem } : { expression, value: toJson(result.value) }
}
/** Converts a CEL value to JSON. Values without a JSON form, such as optionals and types, become undefined. */
function toJson(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (Array.isArray(value)) return value.map(toJson)
  if (value.constructor === Object)
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, toJson(part)]))
  return 'getTime' in value || 'nanos' in value ? celValueToString(value) : undefined
}

describe('results match the recordings from cel-go', () => {
  test('the recordings cover compile errors, evaluation errors and values', () => {
    expect(recordedResults.length).toBeGreaterThan(500)
    for (const kind of ['refused', 'fails', 'value'])
      expect(recordedResults.filter((entry) => kind in entry).length).toBeGreaterThan(40)
  })
  test.each(recordedResults.map((entry) => [entry.expression, entry] as const))('%s', (expression, expected) => {
    expect(evaluate(expression)).toEqual(expected)
  })
})

test('the Kubernetes environment is created only once', () => {
  expect(getKubernetesCelEnvironment()).toBe(getKubernetesCelEnvironment())
})

test.each([
  'object.items.first().value().n == 2',
  'object.items.reverse()[0].n == 1',
  'object.items.slice(0, 1).all(item, item.n == 2)',
  'object.items.distinct().sortBy(item, item.n)[0].n == 1',
])('selects fields of the elements in %s', (expression) => {
  const program = getAdmissionCelRuntimeEnvironment().compile(expression)
  const object = { items: [{ n: 2n }, { n: 1n }] }
  expect('problem' in program ? program : program.run({ object })).toEqual({ value: true })
})

test.each([
  ['cel.bind(x, 1, x == 1)', "undeclared reference to 'bind'"],
  ["b'a'.hex()", "undeclared reference to 'hex'"],
  ["b'a'.string()", "found no matching overload for 'string' applied to 'bytes.()'"],
])('%s does not compile, although cel-js has the method', (expression, problem) => {
  expect(getKubernetesCelEnvironment().compile(expression)).toEqual({ problem: expect.stringContaining(problem) })
})
