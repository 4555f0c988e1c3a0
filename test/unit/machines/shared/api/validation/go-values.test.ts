import { expect, test } from 'vitest'
import {
  formatGoStringMap,
  formatGoStringSlice,
  toGoIntOrString,
  toGoLabelSelector,
  toGoOwnerReference,
  toGoOwnerReferences,
  toGoQuantity,
  toGoStringMap,
  toGoStringSlice,
  toGoTaint,
  toGoTimeLiteral,
} from '#api/validation/go-values'

test('formats values in Go syntax', () => {
  expect(formatGoStringMap({ b: '2', a: '1' })).toBe('map[string]string{"a":"1", "b":"2"}')
  expect([formatGoStringMap(undefined), formatGoStringSlice(undefined), formatGoStringSlice(['x'])]).toEqual([
    'map[string]string(nil)',
    '[]string(nil)',
    '[]string{"x"}',
  ])
  expect([toGoStringMap({ a: 'b' }).text, toGoStringSlice(['a']).text]).toEqual([
    'map[string]string{"a":"b"}',
    '[]string{"a"}',
  ])
  expect(toGoLabelSelector({ matchExpressions: [{ key: 'a', operator: 'In', values: ['b'] }] })?.text).toBe(
    'v1.LabelSelector{MatchLabels:map[string]string(nil), MatchExpressions:[]v1.LabelSelectorRequirement{v1.LabelSelectorRequirement{Key:"a", Operator:"In", Values:[]string{"b"}}}}',
  )
  expect(toGoLabelSelector(undefined)).toBeUndefined()
  expect([toGoIntOrString(1).text, toGoIntOrString('5%').text]).toEqual([
    'intstr.IntOrString{Type:0, IntVal:1, StrVal:""}',
    'intstr.IntOrString{Type:1, IntVal:0, StrVal:"5%"}',
  ])
  expect(toGoQuantity('500m').text).toContain('value:500, scale:-3}')
  expect(toGoTaint({ key: 'a', effect: 'NoSchedule' }).text).toBe(
    'core.Taint{Key:"a", Value:"", Effect:"NoSchedule", TimeAdded:<nil>}',
  )
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'u', controller: true }
  expect(toGoOwnerReference(owner).text).toContain('BlockOwnerDeletion:(*bool)(nil)}')
  expect(toGoOwnerReferences([owner]).text).toMatch(/^\[\]v1\.OwnerReference\{v1\.OwnerReference\{/)
  expect(toGoTimeLiteral('2020-01-01T00:00:00Z')?.text).toBe('2020-01-01 00:00:00 +0000 UTC')
  expect(toGoTimeLiteral(null)).toBeUndefined()
})
