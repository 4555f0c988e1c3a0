import { expect, onTestFinished, test } from 'vitest'
import { assign, createActor, SimulatedClock } from 'xstate'
import { operatorProcessMachine } from '#cli/testing/operator/lifecycle'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

let isDowntimeOver = true
/** The harness runs only the actions of simulated machines. */
const withoutEffects = operatorProcessMachine.provide({
  guards: { 'downtime is over': () => isDowntimeOver },
  actions: {
    'spawn process': assign({}),
    'send waiting webhook calls': assign({}),
    'release leader locks': assign({}),
  },
})

test('a killed process is started again', () => {
  const connecting = startMachine(withoutEffects, undefined).on({ type: 'start' })
  expect(connecting.on({ type: 'idle' }).state).toBe('alive.connecting')
  const running = connecting.on({ type: 'request' }).on({ type: 'idle' })
  expect(running.state).toBe('alive.running')
  const draining = running.on({ type: 'kill' }).on({ type: 'ended' })
  expect(draining.on({ type: 'kill' }).state).toBe('draining')
  expect(draining.after('drainDelay').after('restartDelay').state).toBe('alive.connecting')
  expect(draining.on({ type: 'finish' }).done).toBe(true)
})

test('a process stays down until the downtime is over', () => {
  isDowntimeOver = false
  onTestFinished(() => void (isDowntimeOver = true))
  const draining = startMachine(withoutEffects, undefined).on({ type: 'start' }).on({ type: 'ended' })
  expect(draining.after('drainDelay').after('restartDelay').state).toBe('draining')
})

test('the locks are released between two processes, and nothing starts after the run', () => {
  const clock = new SimulatedClock()
  const log: string[] = []
  const actions = {
    'spawn process': () => void log.push(`spawn at ${clock.now()}`),
    'release leader locks': () => void log.push(`release at ${clock.now()}`),
  }
  const actor = createActor(operatorProcessMachine.provide({ actions }), { clock }).start()
  actor.send({ type: 'start' })
  actor.send({ type: 'ended' })
  clock.increment(500)
  clock.increment(500)
  actor.send({ type: 'ended' })
  actor.send({ type: 'finish' })
  clock.increment(5_000)
  expect(log).toEqual(['spawn at 0', 'release at 500', 'spawn at 1000'])
})

test('the diagram is current', { tags: 'update' }, async () => {
  const svg = await drawStatechart(operatorProcessMachine)
  await expect(svg).toMatchFileSnapshot('../../../../../docs/guides/pictures/operator-process.svg')
})

expectFullCoverage(withoutEffects)
