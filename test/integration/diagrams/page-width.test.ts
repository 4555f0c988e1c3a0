/** By default, the pictures of a run print at 7 pt on a page of 170 mm. reference-pages.test.ts checks statecharts. */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { readSvgSize } from '#runtime/diagrams/svg'
import { drawSequence, drawTimeline, recordTrace } from '#runtime/public-api/diagrams'
import { findTextDefects, getPrintedTextPt } from '#test/support/slide-geometry'

const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'web', size: 1, minSize: 1, maxSize: 3 }] })
cluster.kubectl('create deployment web --image=nginx:1.27 --replicas=0')
cluster.kubectl('set resources deployment/web --requests=cpu=3')
cluster.kubectl('scale deployment/web --replicas=1')
cluster.waitForReady()

const scaleUp = recordTrace(cluster, () => {
  cluster.kubectl('scale deployment/web --replicas=2')
  cluster.run('1m')
})
const longNames = recordTrace(cluster, () => {
  const name = 'payments-reconciliation-worker-for-the-customers-in-eu-central'
  cluster.kubectl(`create namespace ${name}`)
  cluster.kubectl(`create deployment ${name} -n ${name} --image=nginx:1.27 --replicas=2`)
  cluster.kubectl(`expose deployment ${name} -n ${name} --port=80 --type=LoadBalancer`)
  cluster.run('20s')
  cluster.faults.powerOff('node-2')
  cluster.run('1m')
})

describe.each([
  ['a sequence diagram', drawSequence],
  ['a timeline', drawTimeline],
] as const)('%s', (_, draw) => {
  test.each([
    ['a scale-up', scaleUp],
    ['a run with long names and many components', longNames],
  ])('of %s prints at 7 pt, and hides no text', (_run, trace) => {
    const svg = draw(trace)
    expect(getPrintedTextPt(svg)).toBeGreaterThanOrEqual(7)
    expect(findTextDefects(svg)).toEqual([])
  })

  test.each([700, 1_400])('takes a width of %i', (width) => {
    const svg = draw(longNames, { width })
    expect(readSvgSize(svg).width).toBe(width)
    expect(findTextDefects(svg)).toEqual([])
  })

  test.each([399, Number.NaN, Infinity, '170mm'])('refuses a width of %s', (width) => {
    expect(() => draw(scaleUp, { width: width as number })).toThrow('must be a number of pixels, at least 400')
  })
})

test('a note that fits on neither side of its line in a timeline is shown whole', () => {
  const text = 'A rolling update with maxSurge=1 and maxUnavailable=0 deletes an old pod only when a new one is ready.'
  const trace = recordTrace(cluster, () => {
    cluster.run('1s')
    cluster.note(text)
    cluster.run('5s')
  })
  expect(drawTimeline(trace)).toMatch(new RegExp(`>at [\\dms.]+: ${text}</text>`))
})

// The test of the lessons keeps these files current.
const LESSONS = 'docs/examples/lessons'
test.each(readdirSync(LESSONS).filter((name) => name.endsWith('.svg')))('the lesson %s prints at 7 pt', (name) => {
  const svg = readFileSync(`${LESSONS}/${name}`, 'utf8')
  expect(getPrintedTextPt(svg)).toBeGreaterThanOrEqual(7)
  expect(findTextDefects(svg)).toEqual([])
})
