import { expect, test } from 'vitest'
import {
  DEFAULT_SCHEDULER_PROFILE,
  expandMultiPointPlugins,
  type SchedulerExtensionPoint,
} from '#machines/control-plane/kube-scheduler/framework/profile'

const getPluginNames = (point: SchedulerExtensionPoint) =>
  DEFAULT_SCHEDULER_PROFILE.plugins[point].map(({ name }) => name)

test('plugins run in the order of the default configuration', () => {
  expect(getPluginNames('filter')).toEqual([
    'NodeUnschedulable',
    'NodeName',
    'TaintToleration',
    'NodeAffinity',
    'NodePorts',
    'NodeResourcesFit',
    'VolumeRestrictions',
    'NodeVolumeLimits',
    'VolumeBinding',
    'VolumeZone',
    'PodTopologySpread',
    'InterPodAffinity',
  ])
  expect([getPluginNames('queueSort'), getPluginNames('postFilter'), getPluginNames('bind')]).toEqual([
    ['PrioritySort'],
    ['DefaultPreemption'],
    ['DefaultBinder'],
  ])
})
test('scores have the default weights', () => {
  expect(DEFAULT_SCHEDULER_PROFILE.plugins.score.map(({ name, weight }) => `${name} ${weight}`)).toEqual([
    'TaintToleration 3',
    'NodeAffinity 2',
    'NodeResourcesFit 1',
    'VolumeBinding 0',
    'PodTopologySpread 2',
    'InterPodAffinity 2',
    'NodeResourcesBalancedAllocation 1',
    'ImageLocality 1',
  ])
})
test('an unknown plugin is not enabled by MultiPoint expansion', () => {
  expect(expandMultiPointPlugins([{ name: 'Mine', weight: 1 }]).score).toEqual([])
})
