import { expect, test } from 'vitest'
import { validateCustomResourceDefinition, validateCustomResourceDefinitionUpdate } from '#api/validation/crd/index'
import { resolveFeatures } from '#api/versions/features'
import { collectValidationErrors } from '../collect-errors.ts'

const schema = { openAPIV3Schema: { type: 'object' } }
const version = { name: 'v1', served: true, storage: true, schema }
const names = { plural: 'foos', singular: 'foo', kind: 'Foo', listKind: 'FooList' }
const createCrd = (spec: object = {}, storedVersions = ['v1'], metadata: object = {}) =>
  ({
    metadata: { name: 'foos.example.com', ...metadata },
    spec: { group: 'example.com', scope: 'Cluster', names, versions: [version], ...spec },
    status: { storedVersions, conditions: [{ type: 'Established', status: 'True' }] },
  }) as never
const validate = (...args: Parameters<typeof createCrd>) =>
  collectValidationErrors((errorList) =>
    validateCustomResourceDefinition(errorList, createCrd(...args), resolveFeatures({ kubernetesVersion: '1.32' })),
  )

test('a CRD requires the name <plural>.<group>, valid names and a valid scope', () => {
  expect(validate()).toEqual([])
  expect(validate({}, ['v1'], { name: 'bars.example.com' })).toEqual([
    'metadata.name: Invalid value: "bars.example.com": must be spec.names.plural+"."+spec.group',
  ])
  expect(validate({ names: { ...names, listKind: 'Foo', kind: 'Foo', shortNames: ['F'] } })).toHaveLength(2)
  expect(validate({ scope: 'X' })).toEqual([
    'spec.scope: Unsupported value: "X": supported values: "Cluster", "Namespaced"',
  ])
})
test('requires exactly one storage version and consistent storedVersions', () => {
  const versions = [version, { ...version, name: 'v2' }]
  expect(validate({ versions })).toEqual([
    expect.stringMatching(
      /^spec\.versions: Invalid value: \[\]apiext.* exactly one version marked as storage version$/,
    ),
    'status.storedVersions: Invalid value: []string{"v1"}: must have the storage version v2',
  ])
  expect(validate({}, ['v1', 'v0'])).toEqual([
    'status.storedVersions[1]: Invalid value: "v0": must appear in spec.versions',
  ])
})
test('reports errors in a schema shared by all versions under spec.validation', () => {
  const invalidSchema = { openAPIV3Schema: { type: 'string' } }
  const path = 'schema.openAPIV3Schema.type: Invalid value: "string": must be object at the root'
  expect(validate({ versions: [{ ...version, schema: invalidSchema }] })).toEqual([
    `spec.${path.replace('schema', 'validation')}`,
  ])
  const versions = [version, { ...version, name: 'v2', storage: false, schema: invalidSchema }]
  expect(validate({ versions })).toEqual([`spec.versions[1].${path}`])
  expect(validate({ versions: [{ ...version, schema: undefined }] })).toEqual([
    'spec.versions[0].schema.openAPIV3Schema: Required value: schemas are required',
  ])
})
test('k8s.io groups require the API approval annotation', () => {
  const group = { group: 'x.k8s.io' }
  const approved = (text: string) => ({ name: 'foos.x.k8s.io', annotations: { 'api-approved.kubernetes.io': text } })
  expect(validate(group, ['v1'], approved('https://github.com/kubernetes/enhancements/pull/1'))).toEqual([])
  expect(validate(group, ['v1'], approved('unapproved, a test'))).toEqual([])
  expect(validate(group, ['v1'], approved(''))[0]).toMatch(
    /^metadata.annotations\[api-approved.kubernetes.io\]: Required/,
  )
  expect(validate(group, ['v1'], approved('yes'))[0]).toMatch(/Invalid value: "yes"/)
})
test('Webhook conversion requires a client config and review versions', () => {
  expect(validate({ conversion: { strategy: 'Webhook' } })).toEqual([
    'spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook',
    'spec.conversion.conversionReviewVersions: Required value',
  ])
})
test('the scope and group of an established CRD are immutable', () => {
  const validateUpdate = (spec: object) =>
    collectValidationErrors((errorList) =>
      validateCustomResourceDefinitionUpdate(
        errorList,
        createCrd(spec),
        createCrd(),
        resolveFeatures({ kubernetesVersion: '1.32' }),
      ),
    )
  expect(validateUpdate({})).toEqual([])
  expect(validateUpdate({ scope: 'Namespaced', group: 'b.example.com' })).toEqual([
    'spec.scope: Invalid value: "Namespaced": field is immutable',
    'spec.group: Invalid value: "b.example.com": field is immutable',
  ])
})
