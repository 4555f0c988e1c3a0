import { expect, test } from 'vitest'
import { resolveScaleTarget } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/target'
import { makeCaches, WIDGETS } from '#test/support/fixtures/controllers'
import { makeHpa } from './fixtures.ts'

const withTarget = (apiVersion: string, kind: string) => makeHpa({ scaleTargetRef: { apiVersion, kind, name: 'x' } })

test('a target is found by its group and kind, whatever the version', () => {
  expect(resolveScaleTarget(withTarget('apps/v1beta1', 'StatefulSet'), [], makeCaches({})).value).toBe(
    'statefulsets.apps',
  )
  expect(resolveScaleTarget(withTarget('v1', 'ReplicationController'), [], makeCaches({})).value).toBe(
    'replicationcontrollers',
  )
})

test('custom resource kinds from the cluster options are resolved', () => {
  const widget = withTarget('example.com/v1', 'Widget')
  expect(resolveScaleTarget(widget, [WIDGETS], makeCaches({})).value).toBe(WIDGETS.resource)
  expect(resolveScaleTarget(widget, [], makeCaches({})).error).toBe(
    'no matches for kind "Widget" in group "example.com"',
  )
})
