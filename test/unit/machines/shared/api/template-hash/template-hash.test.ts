import { describe, expect, test } from 'vitest'
import { computePodTemplateHash, dumpPodTemplate } from '#api/template-hash/template-hash'
import { type Json, loadRecordings } from '../recordings.ts'

interface Case {
  readonly template: Json
  readonly hash: string
  readonly hashCollision1: string
  readonly dump?: string
}
const cases = loadRecordings<Case>('api/template-hash/cases.jsonl') ?? failMissingRecordings()

/** A copy of these recordings is kept in the repository. */
function failMissingRecordings(): readonly Case[] {
  throw new Error('test/reference/data/api/template-hash/cases.jsonl.gz is missing')
}

describe('pod-template-hash', () => {
  test('every recorded template has the hash that Kubernetes gave it', () => {
    for (const { template, hash } of cases) expect(computePodTemplateHash('1.32', template)).toBe(hash)
  })
  test('includes the collision count as Kubernetes does', () => {
    for (const { template, hashCollision1 } of cases)
      expect(computePodTemplateHash('1.32', template, 1)).toBe(hashCollision1)
  })
  test('the hashed string matches the dump recorded from Go', () => {
    const dumped = cases.filter(({ dump }) => dump !== undefined)
    expect(dumped.length).toBeGreaterThan(0)
    for (const { template, dump } of dumped) expect(dumpPodTemplate('1.32', template)).toBe(dump)
  })
})
