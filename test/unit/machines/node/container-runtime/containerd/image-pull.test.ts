import { expect, test } from 'vitest'
import { type ImagePullInput, imagePullMachine } from '#machines/node/container-runtime/containerd/image-pull'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startPull = (overrides: Partial<ImagePullInput>) =>
  startMachine(imagePullMachine, {
    runtime: 'containerd/node-1',
    image: 'a:1',
    outcome: 'available',
    attempt: 0,
    loadMs: 1_000,
    ...overrides,
  }).after('registry latency')

test('a successful pull finishes after the download time', () => {
  const actor = startPull({})
  expect(actor.state).toBe('downloading')
  expect(actor.effectsOfType('setTimer')[0]).toMatchObject({ afterMs: 970 })
  expect(actor.after('download time').effectsOfType('send')[0]?.event).toEqual({
    type: 'pull.finished',
    image: 'a:1',
    outcome: 'available',
  })
})

test('a denied pull fails without downloading', () => {
  expect(startPull({ outcome: 'denied' }).effectsOfType('send')[0]?.event).toMatchObject({ outcome: 'denied' })
})

test('a flaky registry fails the first two pulls', () => {
  expect([0, 1, 2].map((attempt) => startPull({ outcome: 'flaky', attempt }).state)).toEqual([
    'failed',
    'failed',
    'downloading',
  ])
})

expectFullCoverage(imagePullMachine)
