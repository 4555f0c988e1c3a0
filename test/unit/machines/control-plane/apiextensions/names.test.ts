import { expect, test } from 'vitest'
import type { CrdNames, CustomResourceDefinition } from '#api/crd/crd'
import { calculateCrdNamesAndConditions } from '#machines/control-plane/apiextensions/names'
import {
  ESTABLISHED_CONDITION,
  makeAcceptedCrdStatus,
  makeCrd,
  makeCrdCondition,
  WIDGET_NAMES,
} from '#test/support/fixtures/crd'

const getConditions = (updated: CustomResourceDefinition | undefined) =>
  updated?.status?.conditions?.map(({ type, status, reason, message }) => [type, status, reason, message])
const gadgets: CrdNames = { plural: 'gadgets', singular: 'gadget', kind: 'Gadget', listKind: 'GadgetList' }

test('accepts free names and marks the CRD as Installing', () => {
  const updated = calculateCrdNamesAndConditions(makeCrd(), [makeCrd()], 0)
  expect(updated?.status?.acceptedNames).toEqual(WIDGET_NAMES)
  expect(getConditions(updated)).toEqual([
    ['NamesAccepted', 'True', 'NoConflicts', 'no conflicts found'],
    ['Established', 'False', 'Installing', 'the initial names have been accepted'],
  ])
})

test('returns undefined if all names are already accepted', () => {
  const crds = [makeCrd({}, makeAcceptedCrdStatus())]
  expect(calculateCrdNamesAndConditions(crds[0] as CustomResourceDefinition, crds, 0)).toBeUndefined()
})

test('accepts only the non-conflicting names of a later CRD', () => {
  const first = makeCrd({}, makeAcceptedCrdStatus())
  const later = makeCrd({ names: { ...WIDGET_NAMES, plural: 'gadgets', shortNames: ['widget', 'widgets'] } })
  const updated = calculateCrdNamesAndConditions(later, [first, later], 0)
  expect(updated?.status?.acceptedNames).toEqual({ plural: 'gadgets', kind: '' })
  expect(getConditions(updated)).toEqual([
    ['NamesAccepted', 'False', 'ListKindConflict', '"WidgetList" is already in use'],
    ['Established', 'False', 'NotAccepted', 'not all names are accepted'],
  ])
  expect(
    calculateCrdNamesAndConditions(
      updated as CustomResourceDefinition,
      [first, updated as CustomResourceDefinition],
      0,
    ),
  ).toBeUndefined()
})

test('reports all short name conflicts in one message', () => {
  const first = makeCrd({}, makeAcceptedCrdStatus())
  const later = makeCrd({ names: { ...gadgets, shortNames: ['widget', 'widgets'] } })
  expect(getConditions(calculateCrdNamesAndConditions(later, [first, later], 0))?.[0]).toEqual([
    ...['NamesAccepted', 'False', 'ShortNamesConflict'],
    '["widget" is already in use, "widgets" is already in use]',
  ])
})

test('ignores names used in other groups', () => {
  const elsewhere = makeCrd({ group: 'other.com' }, makeAcceptedCrdStatus())
  expect(getConditions(calculateCrdNamesAndConditions(makeCrd(), [elsewhere, makeCrd()], 0))?.[0]?.[1]).toBe('True')
})

test('a conflicting new name does not change the Established condition', () => {
  const first = makeCrd({}, makeAcceptedCrdStatus())
  const established = makeCrd(
    { names: { ...gadgets, shortNames: ['widget'] } },
    makeAcceptedCrdStatus(gadgets, ESTABLISHED_CONDITION),
  )
  const updated = calculateCrdNamesAndConditions(established, [first, established], 0)
  expect(getConditions(updated)?.map(([type, status]) => `${type} ${status}`)).toEqual([
    'NamesAccepted False',
    'Established True',
  ])
  const waiting = makeCrd(
    { names: { ...gadgets, shortNames: ['widget'] } },
    makeAcceptedCrdStatus(gadgets, makeCrdCondition('Established', 'False', 'Installing')),
  )
  expect(getConditions(calculateCrdNamesAndConditions(waiting, [first, waiting], 0))?.[1]?.[2]).toBe('Installing')
})
