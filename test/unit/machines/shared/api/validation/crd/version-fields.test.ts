import { expect, onTestFinished, test, vi } from 'vitest'
import { CelEnvironment } from '#api/cel/engine'
import { validateCrdVersionFields } from '#api/validation/crd/version-fields'
import { resolveFeatures } from '#api/versions/features'
import { collectValidationErrors } from '../collect-errors.ts'

const validate = (versionFields: object) =>
  collectValidationErrors((errors) =>
    validateCrdVersionFields(
      errors,
      'spec',
      versionFields,
      'validation',
      false,
      resolveFeatures({ kubernetesVersion: '1.32' }),
    ),
  )
const SCHEMA_PATH = 'spec.validation.openAPIV3Schema'
const validateSpecSchema = (spec: object) =>
  validate({ schema: { openAPIV3Schema: { type: 'object', properties: { spec } } } }).map((text) =>
    text.replace(`${SCHEMA_PATH}.properties[spec]`, ''),
  )

const rows: readonly (readonly [title: string, schema: object, expected: readonly string[]])[] = [
  ['a field requires a type', {}, ['.type: Required value: must not be empty for specified object fields']],
  [
    'an int-or-string field needs no type',
    { 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] },
    [],
  ],
  ['an array requires items', { type: 'array' }, ['.items: Required value: must be specified']],
  [
    'type is forbidden inside oneOf',
    { type: 'string', oneOf: [{ type: 'string' }] },
    ['.oneOf[0].type: Forbidden: must be empty to be structural'],
  ],
  ['references are forbidden', { $ref: '#/x' }, ['.$ref: Forbidden: $ref is not supported']],
  [
    'properties and additionalProperties are mutually exclusive',
    { type: 'object', properties: { a: { type: 'string' } }, additionalProperties: { type: 'string' } },
    ['.additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive'],
  ],
  [
    'a default must satisfy its schema',
    { type: 'string', default: 5 },
    ['.default: Invalid value: "integer":  in body must be of type string: "integer"'],
  ],
  [
    'list type map requires keys',
    { type: 'array', items: { type: 'object' }, 'x-kubernetes-list-type': 'map' },
    ['.x-kubernetes-list-map-keys: Required value: must not be empty if x-kubernetes-list-type is map'],
  ],
  [
    'map keys must be required or have a default',
    {
      type: 'array',
      items: { type: 'object', properties: { a: { type: 'string' } } },
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['a'],
    },
    [
      '.items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
    ],
  ],
  [
    'set items must be atomic',
    { type: 'array', items: { type: 'object' }, 'x-kubernetes-list-type': 'set' },
    [
      '.items.x-kubernetes-map-type: Invalid value: "null": must be atomic as item of a list with x-kubernetes-list-type=set',
    ],
  ],
  [
    'a CEL rule cannot be blank',
    { type: 'string', 'x-kubernetes-validations': [{ rule: ' ' }] },
    ['.x-kubernetes-validations[0].rule: Required value: rule is not specified'],
  ],
]
test.each(rows)('%s', (_, schema, expected) => {
  expect(validateSpecSchema(schema)).toEqual(expected)
})
test('a property used in anyOf must also be declared outside it', () => {
  const openAPIV3Schema = { type: 'object', anyOf: [{ properties: { a: { minimum: 1 } } }] }
  expect(validate({ schema: { openAPIV3Schema } })).toEqual([
    `${SCHEMA_PATH}.properties[a]: Required value: because it is defined in ${SCHEMA_PATH}.anyOf[0].properties[a]`,
  ])
})
test('the metadata schema may constrain only name and generateName', () => {
  const metadata = { type: 'object', properties: { labels: { type: 'object' } } }
  const openAPIV3Schema = { type: 'object', properties: { metadata } }
  expect(validate({ schema: { openAPIV3Schema } })).toEqual([
    `${SCHEMA_PATH}.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified`,
  ])
})
test('printer columns and the scale subresource require valid JSON paths', () => {
  const additionalPrinterColumns = [{ name: 'A', type: 'float', jsonPath: 'spec.x' }]
  expect(validate({ additionalPrinterColumns, subresources: { scale: { specReplicasPath: '.status.a' } } })).toEqual([
    'spec.subresources.scale.specReplicasPath: Invalid value: ".status.a": should be a json path under .spec',
    'spec.subresources.scale.statusReplicasPath: Required value',
    'spec.additionalPrinterColumns[0].type: Invalid value: "float": must be one of boolean,date,integer,number,string',
    'spec.additionalPrinterColumns[0].JSONPath: Invalid value: "spec.x": must be a simple json path starting with .',
  ])
})
test('selectable fields must be unique, declared and scalar', () => {
  const spec = { type: 'object', properties: { a: { type: 'string' }, b: { type: 'object' } } }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
  const selectableFields = ['.spec.a', '.spec.a', '.spec.b', '.spec.c'].map((jsonPath) => ({ jsonPath }))
  expect(validate({ schema, selectableFields })).toHaveLength(3)
})

test('an equal schema is validated once for each release, path and subresource', () => {
  const compile = vi.spyOn(CelEnvironment.prototype, 'compile')
  onTestFinished(() => compile.mockRestore())
  const check = (kubernetesVersion: '1.32' | '1.33', field = 'spec', hasStatus = false) => {
    const openAPIV3Schema = {
      type: 'object',
      minProperties: 1,
      'x-kubernetes-validations': [{ rule: '[1].first().hasValue()' }],
    }
    const features = resolveFeatures({ kubernetesVersion })
    return collectValidationErrors((errors) =>
      validateCrdVersionFields(errors, field, { schema: { openAPIV3Schema } }, 'schema', hasStatus, features),
    )
  }
  expect([check('1.33'), check('1.32'), check('1.33'), check('1.32')].map(({ length }) => length)).toEqual([0, 1, 0, 1])
  expect(compile).toHaveBeenCalledTimes(2)
  expect(check('1.32', 'other')).toEqual([expect.stringMatching(/^other\./)])
  expect(check('1.33', 'spec', true)).toEqual([expect.stringContaining('if the status subresource is enabled')])
})
