/** What `cluster.helm` does beyond the real Helm. test/e2e/helm/oracle.test.ts compares the rest with the real one. */
import { beforeEach, describe, expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { listChanges } from '#inspection/changes/changes'
import { useHelm } from '#test/support/helm'
import { sampleRows } from '#test/support/soak'
import { observeActions } from '#testing/engine/actions'
import { AIMED_SEQUENCES, summarize } from './aimed-sequences.ts'

const CHART = 'docs/examples/chart'
const booted = createCluster({ nodes: 1 })

const listHistory = (cluster: Cluster): string[] =>
  cluster.get('secrets', 'default').map(({ metadata: { labels } }) => `${labels?.['version']} ${labels?.['status']}`)

/** Calls `action` once, as soon as `condition` holds. */
function when(cluster: Cluster, condition: () => boolean, action: () => void): void {
  const stop = cluster.addObserver(() => {
    if (!condition()) return
    stop()
    action()
  })
}

describe.for(sampleRows([4, 3] as const, 1))('Helm %i', (major) => {
  beforeEach((context) => useHelm(context, major))

  test.for(AIMED_SEQUENCES)('$name', ({ namespace, commands, expected }) => {
    const cluster = booted.fork()
    for (const args of commands) cluster.helm.attempt(args)
    expect(summarize([...cluster.get('configmaps', namespace), ...cluster.get('deployments', namespace)])).toBe(
      expected,
    )
  })

  test('a command is one action, shows its pending status, and is the cause of its writes', () => {
    const cluster = booted.fork()
    const actions: string[] = []
    observeActions(cluster, (kind) => actions.push(kind))
    const statuses = new Set<string>()
    cluster.addObserver(() => statuses.add(listHistory(cluster).join()))
    expect(cluster.helm(`install web ${CHART} --wait`)).toContain('STATUS: deployed\nREVISION: 1\n')
    expect([...statuses]).toEqual(['', '1 pending-install', '1 deployed'])
    expect(cluster.helm('history web')).toContain('Install complete')
    expect(actions).toEqual(['command'])
    expect(cluster.clock.checkedWaits).toBe(1)
    const changes = listChanges(cluster.history.trace())
    const creation = changes.find(
      ({ key, topic }) => key.startsWith('deployments') && key.endsWith('/web') && topic === 'create',
    )
    expect(changes[creation?.cause ?? -1]?.label).toBe(`helm install web ${CHART} --wait`)
  })

  test('a timeout says what blocked it, and hides credentials', () => {
    const line = `install web ${CHART} --set image=registry.invalid/web,db.password=hunter22 --wait --timeout 1m`
    expect(() => booted.fork().helm(line)).toThrow(
      /db.password=<redacted>.*Deployment\/default\/web did not become ready within 1m.*registry.invalid/s,
    )
  })

  test('a missing namespace fails, and leaves nothing', () => {
    const cluster = booted.fork()
    expect(cluster.helm.attempt(`install web ${CHART} -n missing`)).toMatchObject({ exitCode: 1, reason: 'NotFound' })
    expect(cluster.get('jobs')).toEqual([])
  })

  test('the history keeps ten revisions', () => {
    const cluster = booted.fork()
    cluster.helm(`install web ${CHART} --wait`)
    for (let i = 0; i < 10; i++) cluster.helm(`rollback web ${i + 1}`)
    expect(
      listHistory(cluster)
        .map((each) => Number.parseInt(each))
        .sort((a, b) => a - b),
    ).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10, 11])
  })

  describe.for([
    ['generated', 0, ['1 deployed']],
    ['script', 1, undefined],
  ] as const)('under a %s fault', ([owner, exitCode, history]) => {
    const install = (cluster: Cluster, flags = ''): void => {
      expect(cluster.helm.attempt(`install web ${CHART} --wait ${flags}`).exitCode).toBe(exitCode)
      if (history) expect(listHistory(cluster)).toEqual(history)
    }

    test('the creation of the revision loses its response', () => {
      const cluster = booted.fork()
      cluster.faults.inject({ kind: 'lose-response', verb: 'create', resource: 'secrets', times: 1 }, { owner })
      install(cluster)
    })

    test('a hook is killed', () => {
      const cluster = booted.fork()
      const isRunning = () => cluster.get('pods', 'default').some(({ status }) => status?.phase === 'Running')
      when(cluster, isRunning, () => cluster.faults.inject({ kind: 'crash', pods: 'job/web-migrate' }, { owner }))
      install(cluster, '--set "migration=sleep 20"')
    })

    test('the kubelet is paused for longer than the default timeout', () => {
      const cluster = booted.fork()
      const pause = () =>
        cluster.faults.inject({ kind: 'pause', process: 'kubelet/node-1', duration: '330s' }, { owner })
      when(cluster, () => cluster.exists('deployments', 'web'), pause)
      install(cluster)
    })
  })
})
