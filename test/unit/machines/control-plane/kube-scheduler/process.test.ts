import { expect, test } from 'vitest'
import { createSchedulerActorSpecs, getSchedulerRecorderAddress } from '#machines/control-plane/kube-scheduler/process'
import { SCHEDULER_WATCHED_RESOURCES } from '#machines/control-plane/kube-scheduler/scheduling-cycle'

test('the scheduler starts before its reflectors', () => {
  const actors = createSchedulerActorSpecs('cp-1', 'kube-apiserver/cp-1').leading
  expect(actors[0]).toMatchObject({ address: 'scheduler/cp-1', machine: 'scheduler' })
  expect(actors.slice(1).map(({ address, machine }) => `${address} ${machine}`)).toEqual(
    SCHEDULER_WATCHED_RESOURCES.map((resource) => `reflector/cp-1/kube-scheduler/${resource} reflector`),
  )
  expect(actors.at(-1)?.input).toMatchObject({
    fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed',
    subscribers: [{ to: 'scheduler/cp-1' }],
  })
})
test('the event recorder always runs, and settings are passed to the scheduler', () => {
  const { always, leading } = createSchedulerActorSpecs('cp-1', 'kube-apiserver/cp-1', {
    client: { qps: 1_000, burst: 1_000 },
  })
  expect(always).toMatchObject([
    { address: getSchedulerRecorderAddress('cp-1'), input: { component: 'default-scheduler' } },
  ])
  expect(leading[0]?.input).toMatchObject({ client: { qps: 1_000 }, recorder: getSchedulerRecorderAddress('cp-1') })
})
