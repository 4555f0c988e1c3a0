import { expect, test } from 'vitest'
import { compareKubeAwareVersions, getEstablishedCrdResources } from '#api/crd/served-resources'
import {
  ESTABLISHED_CONDITION,
  makeAcceptedCrdStatus,
  makeCrd,
  makeCrdCondition,
  WIDGET_NAMES,
} from '#test/support/fixtures/crd'

test('serves a CRD under its accepted names once it is established', () => {
  expect(getEstablishedCrdResources([makeCrd({}, makeAcceptedCrdStatus())])).toEqual([])
  const names = { ...WIDGET_NAMES, shortNames: ['w'], categories: ['all'] }
  expect(getEstablishedCrdResources([makeCrd({ names }, makeAcceptedCrdStatus(names, ESTABLISHED_CONDITION))])).toEqual(
    [
      {
        ...names,
        group: 'example.com',
        version: 'v1',
        namespaced: true,
        storageVersion: 'v1',
        establishedAt: 0,
        subresources: [],
      },
    ],
  )
})

test('returns each served version with its own settings, most stable first', () => {
  const version = (name: string, overrides: object = {}) => ({
    name,
    served: true,
    storage: name === 'v1beta1',
    ...overrides,
  })
  const versions = [
    version('v1beta1', { schema: { openAPIV3Schema: { type: 'object' } } }),
    version('v1', {
      subresources: { status: {} },
      additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }],
      selectableFields: [{ jsonPath: '.spec.color' }],
    }),
    { ...version('v2'), served: false },
  ]
  const resources = getEstablishedCrdResources([
    makeCrd({ versions }, makeAcceptedCrdStatus(WIDGET_NAMES, ESTABLISHED_CONDITION)),
  ])
  expect(resources.map(({ version: name }) => name)).toEqual(['v1', 'v1beta1'])
  expect(resources[0]).toMatchObject({
    ...{ subresources: ['status'], selectableFields: ['spec.color'], storageVersion: 'v1beta1' },
    printerColumns: [{ name: 'Size' }],
  })
  expect(resources[1]).toMatchObject({ schema: { type: 'object' } })
})

test('marks the resources of a terminating CRD', () => {
  const status = makeAcceptedCrdStatus(WIDGET_NAMES, ESTABLISHED_CONDITION, makeCrdCondition('Terminating', 'True'))
  expect(getEstablishedCrdResources([makeCrd({}, status)])[0]).toMatchObject({ terminating: true })
})

test('sorts API versions by Kubernetes version priority', () => {
  const names = ['foo10', 'v1alpha1', 'v10', 'v2', 'v1beta1', 'v1', 'v11beta2', 'foo1', 'v2']
  const expected = ['v10', 'v2', 'v2', 'v1', 'v11beta2', 'v1beta1', 'v1alpha1', 'foo1', 'foo10']
  expect(names.toSorted(compareKubeAwareVersions)).toEqual(expected)
})
