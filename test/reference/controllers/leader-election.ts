/**
 * Replays signals to two controller managers and two schedulers. Each signal is a case: until the next one, the same
 * takeovers, Events and exits must occur, at the recorded times for at least one seed.
 */

import { join } from 'node:path'
import type { Lease } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { bootWithSeed } from '#test/support/boot-with-seed'
import { type RecordingFamily, summarizeOutcomes } from '../family.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { readJsonFile } from '../recording-files.ts'
import { SEARCH_BUDGET } from '../search-budget.ts'

interface ElectionRecord {
  readonly k: 'step' | 'lease' | 'event' | 'exit'
  /** Seconds from the start. */
  readonly t: number
  readonly op?: string
  /** `kcm`, `kcm2`, `sched` or `sched2`. */
  readonly process?: string | undefined
  readonly name?: string
  readonly object?: string
  readonly code?: number
  readonly transitions?: number | undefined
  readonly leaseDurationSeconds?: number | undefined
}

const PROCESSES = ['kcm', 'sched', 'kcm2', 'sched2']
const FAULT_BY_STEP: Readonly<Record<string, 'start' | 'pause' | 'resume'>> = {
  start: 'start',
  SIGSTOP: 'pause',
  SIGCONT: 'resume',
}
const TOLERANCE_SECONDS = 1
const getComponent = (process = ''): string =>
  process.startsWith('kcm') ? 'kube-controller-manager' : 'kube-scheduler'
const getHost = (process = ''): string => (process.endsWith('2') ? 'cp-2' : 'cp-1')
const getAddress = (process = ''): string => `${getComponent(process)}/${getHost(process)}`

export const leaderElectionFamily: RecordingFamily = {
  area: 'controllers',
  family: 'leader-election',
  replay(folder, { skipSearch }) {
    const { records = [] } =
      readJsonFile<{ records?: ElectionRecord[] }>(join(folder, 'controllers/leader-election.json')) ?? {}
    const signals = records.filter(({ op }) => op?.startsWith('SIG'))
    const runs: (readonly ElectionRecord[])[] = []
    const outcomes = signals.map((signal) => {
      const [name, component] = [`${signal.op} ${signal.process} at ${signal.t} s`, getComponent(signal.process)]
      const end = signals.find(({ t, process }) => t > signal.t && getComponent(process) === component)?.t ?? Infinity
      const select = (all: readonly ElectionRecord[]) =>
        listChanges(all, component)
          .filter(([t]) => t >= signal.t && t < end)
          .sort(([, a], [, b]) => a.localeCompare(b))
      const expected = select(records)
      for (let seed = 0; seed < (skipSearch.includes(name) ? 1 : SEARCH_BUDGET.leaderElection.seeds); seed++) {
        const actual = select((runs[seed] ??= replaySteps(records, seed)))
        const isMatch =
          actual.length === expected.length &&
          expected.every(([t, text], i) => actual[i]?.[1] === text && Math.abs(actual[i][0] - t) <= TOLERANCE_SECONDS)
        if (isMatch) return { name, differences: [], searched: seed > 0 }
      }
      return {
        name,
        differences: [`expected ${JSON.stringify(expected)}`, `got ${JSON.stringify(select(runs[0] ?? []))}`],
      }
    })
    return outcomes.length === 0 ? undefined : summarizeOutcomes('controllers', 'leader-election', outcomes)
  },
}

function listChanges(records: readonly ElectionRecord[], component: string): (readonly [t: number, text: string])[] {
  let previous: ElectionRecord | undefined
  return records.flatMap((record): (readonly [number, string])[] => {
    const { k, t, process, transitions = 0 } = record
    if (k === 'exit' && record.code === 1 && getComponent(process) === component) return [[t, `${process} exits`]]
    if (k === 'event' && record.object === `Lease/${component}`) return [[t, 'LeaderElection Event']]
    if (k !== 'lease' || record.name !== component || process === previous?.process) return []
    const increase = transitions - (previous?.transitions ?? 0)
    previous = record
    return [[t, `held by ${process ?? 'nobody'} for ${record.leaseDurationSeconds} s, transitions +${increase}`]]
  })
}

function replaySteps(records: readonly ElectionRecord[], seed: number): readonly ElectionRecord[] {
  const cluster = bootWithSeed({ ...RECORDED_RELEASE, controlPlanes: 2, nodes: 0, seed })
  const { faults } = cluster
  for (const process of PROCESSES.slice(2)) faults.stop(getAddress(process))
  cluster.run('10s')
  const [running, seenEvents, observed] = [new Set<string>(), new Set<string>(), [] as ElectionRecord[]]
  for (let tick = 0; tick <= (records.at(-1)?.t ?? 0) * 10; tick++) {
    for (const { op = '', process = '' } of records.filter(({ k, t }) => k === 'step' && Math.round(t * 10) === tick)) {
      const fault = FAULT_BY_STEP[op] ?? 'stop'
      faults[fault](getAddress(process))
      running[fault === 'stop' ? 'delete' : 'add'](process)
    }
    cluster.run(100)
    const t = (tick + 1) / 10
    for (const process of [...running].filter((name) => cluster.system.peek(getAddress(name)) === undefined)) {
      observed.push({ k: 'exit', t, process, code: 1 })
      // The recorded processes had no init system to restart them.
      faults.stop(getAddress(process))
      running.delete(process)
    }
    for (const { reason, metadata, involvedObject } of cluster.get('events', { namespace: 'kube-system' })) {
      if (reason === 'LeaderElection' && !seenEvents.has(metadata.name))
        observed.push({ k: 'event', t, object: `Lease/${involvedObject.name}` })
      seenEvents.add(metadata.name)
    }
    observed.push(...readLeases(cluster, t))
  }
  return observed
}

const readLeases = (cluster: Cluster, t: number): readonly ElectionRecord[] =>
  (cluster.get('leases', { namespace: 'kube-system' }) as readonly Lease[]).map(({ metadata: { name }, spec }) => ({
    k: 'lease',
    t,
    name,
    process: PROCESSES.find((process) => `${name}/${spec?.holderIdentity}`.startsWith(`${getAddress(process)}_`)),
    transitions: spec?.leaseTransitions,
    leaseDurationSeconds: spec?.leaseDurationSeconds,
  }))
