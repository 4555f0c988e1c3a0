/** Runs in which a picture is easily wrong: results that come in bursts, brief states, and rounds that differ. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { findWrongPictures } from '#test/support/picture-oracle/rules'
import { findWrongRows } from '#test/support/picture-oracle/sequence-rows'
import { makeWorkload, play } from '#test/support/picture-oracle/stories'
import { checkRequestRates, checkRestartLabels } from '#test/support/picture-oracle/timeline-numbers'
import type { Story } from '#test/support/picture-oracle/types'

const deployed = createCluster({ nodes: 2 })
deployed.kubectl('create deployment web --image=nginx --replicas=2')
deployed.kubectl('expose deployment web --port=80')
deployed.waitForReady()

const cutOff =
  (node: string, perSecond: number): Story =>
  (cluster) => {
    cluster.traffic('http://web', { perSecond, timeout: '3s' })
    cluster.run('2s')
    cluster.faults.partition(node)
    cluster.run('8s')
  }

test.each([
  ['node-2', 20],
  ['node-1', 3],
])('requests are drawn when they are sent, while %s is cut off', async (node, perSecond) => {
  expect(await findWrongPictures(deployed.fork(), cutOff(node, perSecond), [checkRequestRates])).toEqual([])
})

test('a steady rate stays level to the end, where the open requests have a colour of their own', () => {
  const cluster = deployed.fork()
  const { sections } = selectTimeline(recordTrace(cluster, () => cutOff('node-2', 20)(cluster)))
  const [plot] = sections.find(({ title }) => title === 'Requests per second')?.plots ?? []
  const seconds = plot?.samples.slice(0, 10).map(([, values]) => values) ?? []
  expect(seconds.map((values) => values.reduce((a, b) => a + b))).toEqual(Array(10).fill(20))
  expect(plot?.tones).toEqual(['failed', 'healthy', 'unanswered'])
  expect(seconds.map(([failed = 0]) => failed > 0).indexOf(true)).toBe(2)
  expect(seconds.map(([, , open = 0]) => open > 0).indexOf(true)).toBe(7)
})

test('the bar of a first crash is not labelled with the restart that follows it', async () => {
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1 }
  const story: Story = (cluster) => {
    play(makeWorkload('api', { readinessProbe }), '20s')(cluster)
    cluster.faults.crash('deployment/api')
    cluster.run('30s')
  }
  expect(await findWrongPictures(deployed.fork(), story, [checkRestartLabels])).toEqual([])
})

test('a fold lists only the steps that have recurred', () => {
  const cluster = deployed.fork()
  const story = play('scale deployment/web --replicas=3', '10s', 'set image deployment/web nginx=nginx:1.28', '30s')
  const trace = recordTrace(cluster, () => story(cluster))
  const diagram = selectSequence(trace)
  expect(diagram.messages.map(({ label }) => label)).toContainEqual(expect.stringMatching(/more steps like [\d–]+, \d/))
  expect(findWrongRows(trace, diagram)).toEqual([])
})
