import { expect, test } from 'vitest'
import { getRegistryStrategy } from '#machines/control-plane/kube-apiserver/registry/strategy'
import { getBuiltInResource, makeApiObject } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const strategy = getRegistryStrategy(getBuiltInResource('daemonsets.apps'))
const daemonSet = (image: string, annotations = {}) =>
  makeApiObject('DaemonSet', { spec: { template: { image } } }, { annotations })
const getTemplateGeneration = ({ metadata }: ReturnType<typeof daemonSet>) =>
  metadata.annotations?.['deprecated.daemonset.template.generation']

test('the template generation starts at 1 and increments when the template changes', () => {
  const first = strategy.prepareForCreate(daemonSet('a:1', { 'deprecated.daemonset.template.generation': '7' }))
  expect(getTemplateGeneration(first)).toBe('1')
  expect(getTemplateGeneration(strategy.prepareForUpdate(daemonSet('a:1'), first))).toBe('1')
  expect(getTemplateGeneration(strategy.prepareForUpdate(daemonSet('a:2'), first))).toBe('2')
})
