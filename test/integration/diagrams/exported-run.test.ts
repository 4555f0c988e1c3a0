import { expect, test } from 'vitest'
import { createMainFlowView } from '#runtime/diagrams/statechart/flow'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createStatechartRunOverlay, drawSequence, drawStatechart, recordTrace } from '#runtime/public-api/diagrams'
import { createCluster } from '#runtime/public-api/index'
import { schedulerMachine } from '#runtime/public-api/machines'

const cluster = createCluster({ nodes: 5 })
const trace = recordTrace(cluster, () => {
  cluster.kubectl('create namespace shop')
  cluster.kubectl('create deployment web --image=nginx -n shop')
  for (const replicas of [2, 3, 4, 5]) {
    cluster.run('2s')
    cluster.kubectl(`scale deployment web --replicas=${replicas} -n shop`)
  }
  cluster.load('deployment/web', { cpu: '2', memory: '1Gi' }, { namespace: 'shop' })
  cluster.load('deployment/web', {}, { namespace: 'shop' })
  cluster.kubectl('annotate deployment/web orrery.dev/load=cpu=1 team=a -n shop')
  cluster.run('1s')
})

test('a main flow lights the arrows that the run took within the range', { tags: 'update' }, () => {
  const listReached = (filter = {}) => {
    const overlay = createStatechartRunOverlay(trace, 'scheduler', filter)
    const { nodes, edges } =
      createMainFlowView(describeStatechart(schedulerMachine), { overlay }) ?? expect.unreachable()
    return nodes.filter(({ id }) => edges.some((edge) => edge.isTaken && edge.target === id)).map(({ title }) => title)
  }
  expect(listReached()).toMatchInlineSnapshot(`
    [
      "Queue",
      "Filter",
      "Score",
      "Reserve",
      "Permit",
      "Bind",
    ]
  `)
  expect(listReached({ since: cluster.now })).toEqual([])
})

test.each([false, true])('a run is drawn on the main flow (slide: %s)', async (slide) => {
  const overlay = createStatechartRunOverlay(trace, 'scheduler')
  expect(String(await drawStatechart(schedulerMachine, { overlay, slide }))).toMatch(/>Score<.*class="taken"/s)
})

test('a run is drawn on the real states on request, and with coverage', () => {
  const overlay = createStatechartRunOverlay(trace, 'scheduler')
  const statechart = describeStatechart(schedulerMachine)
  expect(createMainFlowView(statechart, { overlay, statechart: true })).toBeUndefined()
  expect(createMainFlowView(statechart, { overlay: { ...overlay, coveredStates: [] } })).toBeUndefined()
})

test('the scores of a sequence begin with the chosen node', () => {
  const text = drawSequence(trace, { format: 'mermaid', actors: ['kube-scheduler'] }).replaceAll('<br/>', ' ')
  const bound = text.match(/(?<=bind \S+ to )node-\d/g)
  expect(new Set(bound).size).toBe(5)
  expect(text.match(/(?<=\()node-\d(?= scores)/g)).toEqual(bound)
})

test('a sequence shows a load as such, unless the command does more', { tags: 'update' }, () => {
  expect(
    drawSequence(trace, { format: 'mermaid' }).match(/(?<=\ds )(the test|kubectl annotate) .*/g),
  ).toMatchInlineSnapshot(`
    [
      "the test sets the load of deployment/web -n shop: cpu=2,memory=1Gi",
      "the test sets the load of deployment/web -n shop: none",
      "kubectl annotate deployment/web orrery.dev/load=cpu=1 team=a -n shop",
    ]
  `)
})

test('a load is no request of kubectl, unless the command does more', () => {
  expect(drawSequence(trace, { format: 'mermaid' }).match(/(set|remove) load/g)).toEqual(['set load'])
})
