import { expect, test } from 'vitest'
import { leadingProcessMachine } from '#client/leader-election/leader-elected-process'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const childActor = (name: string) => ({ address: `${name}/cp-1`, machine: name, input: { name } })
const input = {
  lease: 'kube-scheduler',
  apiserver: 'kube-apiserver/cp-1',
  user: { name: 'system:kube-scheduler', groups: [] },
  recorder: 'event-recorder/cp-1/kube-scheduler',
  always: [childActor('event-recorder')],
  leading: [childActor('reflector'), childActor('scheduler')],
}

test('starts its elector first and its leader-only actors after gaining leadership', () => {
  const standby = startMachine(leadingProcessMachine, input, 'kube-scheduler/cp-1')
  expect(standby.effectsOfType('spawn').map(({ address }) => address)).toEqual([
    'event-recorder/cp-1',
    'leader-elector/cp-1/kube-scheduler',
  ])
  expect(standby.effectsOfType('spawn')[1]?.input).toMatchObject({
    lease: 'kube-scheduler',
    notify: 'kube-scheduler/cp-1',
    identity: expect.stringMatching(/^cp-1_[0-9a-f-]{36}$/),
  })
  const leading = standby.on({ type: 'leadership.gained' })
  expect(leading.effectsOfType('spawn').map(({ machine }) => machine)).toEqual(['reflector', 'scheduler'])
  const exited = leading.on({ type: 'leadership.lost' })
  expect(exited.done).toBe(true)
})

expectFullCoverage(leadingProcessMachine)
