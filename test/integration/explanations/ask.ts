import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { QUESTIONS } from './questions.ts'

const booted = new Map<number, Cluster>()

/** Returns a cluster with two nodes, on which the image `missing` cannot be pulled. */
export function forkCluster(seed = 1): Cluster {
  if (!booted.has(seed))
    booted.set(seed, createCluster({ nodes: 2, seed, images: [{ image: 'missing', pull: 'missing' }] }))
  return (booted.get(seed) as Cluster).fork()
}

/** Declares a test for each question. */
export function testQuestions(seed: number): void {
  test.each(Object.entries(QUESTIONS))('%s', (_, { script, question, lines, never }) => {
    const cluster = forkCluster(seed)
    const explanation = cluster.why(script(cluster))
    const text = formatCauses(explanation)
    const positions = lines.map((line) => explanation.lines.findIndex((each) => line.test(each.text)))
    const times = explanation.lines.map(({ atMs }) => atMs)
    expect(explanation.question).toMatch(question)
    expect(positions, text).not.toContain(-1)
    expect(positions, text).toEqual(positions.toSorted((a, b) => a - b))
    expect(times).toEqual(times.toSorted((a, b) => a - b))
    expect(explanation.lines.length, text).toBeLessThanOrEqual(12)
    expect(text).not.toMatch(/undefined|etcd|\{object\}/)
    if (never !== undefined) expect(text).not.toMatch(never)
  })
}
