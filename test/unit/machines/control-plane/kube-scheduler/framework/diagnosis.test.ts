import { describe, expect, test } from 'vitest'
import {
  formatFitError,
  getUnschedulablePlugins,
  truncateEventNote,
} from '#machines/control-plane/kube-scheduler/framework/diagnosis'
import type { NodeFilterResult, PreFilterResult } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import {
  createUnresolvableStatus,
  createUnschedulableStatus,
} from '#machines/control-plane/kube-scheduler/framework/plugin'

const passedPreFilter: PreFilterResult = { states: {}, active: [], narrowed: undefined, rejection: undefined }
const makeFilterResult = (...reasons: readonly (readonly string[])[]): NodeFilterResult => ({
  feasible: [],
  rejected: Object.fromEntries(
    reasons.map((nodeReasons, i) => [
      `n${i}`,
      { plugin: 'NodeResourcesFit', ...createUnschedulableStatus(...nodeReasons) },
    ]),
  ),
  nextStartNodeIndex: 0,
  fitsNominatedNode: false,
  error: undefined,
})

describe('the FitError message', () => {
  test('counts nodes per reason and sorts the entries as strings', () => {
    const result = makeFilterResult(...Array.from({ length: 12 }, () => ['Insufficient cpu', 'Too many pods']), [
      'Too many pods',
    ])
    expect(formatFitError(13, passedPreFilter, result, '')).toBe(
      '0/13 nodes are available: 12 Insufficient cpu, 13 Too many pods.',
    )
  })
  test('counts the nodes that PreFilter excluded', () => {
    const narrowed = { ...passedPreFilter, narrowed: { nodes: ['n0'], by: ['NodeAffinity'] } }
    expect(formatFitError(3, narrowed, makeFilterResult(['Insufficient cpu']), 'preemption: …')).toBe(
      "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) didn't satisfy plugin(s) [NodeAffinity]. preemption: …",
    )
    const nominated = { ...makeFilterResult(['Insufficient cpu']), nominatedNodeRejectedBy: 'TaintToleration' }
    expect(formatFitError(3, narrowed, nominated, '')).toMatch(
      "2 node(s) didn't satisfy plugin(s) [NodeAffinity TaintToleration]",
    )
    expect(getUnschedulablePlugins(narrowed, makeFilterResult(['Insufficient cpu']))).toEqual([
      'NodeAffinity',
      'NodeResourcesFit',
    ])
  })
  test('reports a PreFilter rejection without a node count', () => {
    const rejection = { plugin: 'NodeAffinity', ...createUnresolvableStatus('pod affinity terms conflict') }
    expect(formatFitError(3, { ...passedPreFilter, rejection }, undefined, '')).toBe(
      '0/3 nodes are available: pod affinity terms conflict.',
    )
    expect(getUnschedulablePlugins({ ...passedPreFilter, rejection }, undefined)).toEqual(['NodeAffinity'])
  })
  test('is truncated to 1,024 characters in an Event', () => {
    expect(truncateEventNote('short')).toBe('short')
    expect(truncateEventNote('x'.repeat(2_000))).toBe(`${'x'.repeat(1_020)} ...`)
  })
})
