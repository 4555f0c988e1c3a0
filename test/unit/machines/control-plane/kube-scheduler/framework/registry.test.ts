import { expect, test } from 'vitest'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { getFrameworkForProfile } from '#machines/control-plane/kube-scheduler/framework/registry'

test('the plugins of a profile are instantiated once', () => {
  expect(getFrameworkForProfile(DEFAULT_SCHEDULER_PROFILE)).toBe(getFrameworkForProfile(DEFAULT_SCHEDULER_PROFILE))
  expect(getFrameworkForProfile(DEFAULT_SCHEDULER_PROFILE).preempts).toBe(true)
})
test('a weight of 0 defaults to 1, and plugins without a score are omitted', () => {
  const score = [
    { name: 'VolumeBinding', weight: 1 },
    { name: 'Unknown', weight: 1 },
    { name: 'ImageLocality', weight: 0 },
  ]
  const filter = [{ name: 'Unknown', weight: 0 }]
  const framework = getFrameworkForProfile({
    ...DEFAULT_SCHEDULER_PROFILE,
    plugins: { ...DEFAULT_SCHEDULER_PROFILE.plugins, score, filter },
  })
  expect(framework.score.map(({ plugin, weight }) => [plugin.name, weight])).toEqual([['ImageLocality', 1]])
  expect(framework.filter).toEqual([])
})
