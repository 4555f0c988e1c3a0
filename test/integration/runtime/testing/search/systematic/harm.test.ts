import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { formatAcceptedFileEntry } from '#cli/testing/runs/verdict'
import { defineController, scenario } from '#runtime/public-api/index'
import {
  type AcceptedFinding,
  type ExploreFaultsOptions,
  exploreFaults,
  formatFaultCoverage,
} from '#runtime/public-api/testing'
import type { SearchVerdict } from '#runtime/testing/search/search'
import { readWarning, withAdvice } from '#test/support/warning-text'

type Reconcile = Parameters<typeof defineController>[0]['reconcile']
const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } }) as const
const map = (name: string, data = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }) as const

function search(reconcile: Reconcile, options: ExploreFaultsOptions = {}) {
  const controllers = [defineController({ for: { group: 'example.com', kind: 'Task' }, reconcile })]
  const task = scenario('task', { nodes: 0, controllers }, ({ apply, eventually }) => {
    apply({ apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 't' } })
    eventually('it starts', (c) => c.exists('secrets', 'start'))
  })
  return exploreFaults(task, { faults: ['crash'], depth: 1, within: '5s', stableFor: 0, lookAhead: 0, ...options })
}

const listHarms = ({ failures }: SearchVerdict) =>
  failures.map(({ harms = [] }) =>
    harms.map((harm) => (harm.object ? `${harm.object} ${harm.difference}` : harm.property)),
  )

const pasteEntries = ({ failures }: SearchVerdict): AcceptedFinding[] =>
  parse(
    failures
      .flatMap((failure) => formatAcceptedFileEntry(failure).slice(1))
      .join('\n')
      .replaceAll('""', 'known'),
  )

describe('a controller that does not resume', () => {
  const reconcile: Reconcile = (_, { client }) => {
    if (client.get('secrets', 'start') !== undefined) return
    for (const name of ['start', 'z', 'a']) client.create(secret(name))
  }
  const verdict = search(reconcile, { faults: ['lose-response', 'crash'] })

  test('has one finding for each harm, which blames the first write that was omitted', () => {
    expect(listHarms(verdict)).toEqual([
      ['Secret/default/z missing', 'Secret/default/a missing'],
      ['Secret/default/a missing'],
    ])
    expect(verdict.failures).toMatchObject([
      { object: 'Secret/default/z', exposedBy: ['crash', 'lose-response'], runs: 2, firstRun: 2 },
      { object: 'Secret/default/a', exposedBy: ['crash', 'lose-response'], runs: 2, firstRun: 1 },
    ])
  })

  test('passes with the entries that it prints, and still names the untried faults', () => {
    const accepted = search(reconcile, { accepted: pasteEntries(verdict), budget: 1 })
    expect(accepted).toMatchObject({ status: 'passed', warnings: [{ details: withAdvice('Not tried: crash 2') }] })
    expect(formatFaultCoverage(accepted.coverage)).toContain('Secret/default/z (missing) in 1 run: known')
  })
})

describe('a controller that does several kinds of harm after a restart', () => {
  const reconcile: Reconcile = (_, { client }) => {
    const state = client.get('secrets', 'start') === undefined ? 'good' : 'bad'
    client.apply(secret('start'))
    client.apply(map('z', { 'app.conf': state, other: state }))
    if (state === 'good') return
    client.create({ ...map(''), metadata: { name: '', generateName: 'a-' } })
    client.delete(client.create(secret('temporary')))
  }
  const verdict = search(reconcile, { budget: 1 })
  const harms = [
    'ConfigMap/default/z data.app.conf',
    'ConfigMap/default/z data.other',
    'ConfigMap/default/a-<random> unexpected',
    'faults cause no extra secrets to be created or deleted',
  ]

  test('has all of them reported, in the order of the wrong writes', () => {
    expect(listHarms(verdict)).toEqual([harms])
  })

  test('fails for the fields, objects and faults that are not accepted', () => {
    const [fields, object, extra] = pasteEntries(verdict) as [AcceptedFinding, AcceptedFinding, AcceptedFinding]
    const accepted = [{ ...fields, differences: ['data.app.*'] }, object, { ...extra, faults: ['conflict'] as const }]
    const rest = search(reconcile, { budget: 1, accepted })
    expect(listHarms(rest)).toEqual([[harms[1], harms[3]]])
    expect(rest.warnings.map(readWarning).at(-1)).toMatch(/^The entry accepted\[2] matches no finding.*may still apply/)
  })
})

test('the pods of a wrong Deployment are no harm of their own', () => {
  const labels = { app: 'web' }
  const spec = { containers: [{ name: 'web', image: 'nginx' }] }
  const reconcile: Reconcile = (_, { client }) => {
    const replicas = client.get('secrets', 'start') === undefined ? 1 : 2
    client.apply(secret('start'))
    client.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'helper' }, spec })
    client.apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    })
  }
  const [harms = []] = listHarms(search(reconcile, { budget: 1 }))
  expect(harms[0]).toBe('Deployment/default/web spec.replicas')
  expect(harms.filter((harm) => !harm.startsWith('Deployment/'))).toEqual([])
})

describe('an accepted condition', () => {
  const accepted = [{ property: 'it starts', reason: 'known' }]

  test('is stale after a complete search', () => {
    // After the fault `downtime`, the controller manager waits until its old lease has expired.
    const options = { accepted, faults: undefined, within: '1m' } as const
    const verdict = search((_, { client }) => void client.apply(secret('start')), options)
    expect(verdict.warnings).toMatchObject([
      { details: expect.arrayContaining([expect.stringContaining('remove the entry if')]) },
    ])
  })

  test('still fails without faults', () => {
    expect(search(() => undefined, { accepted }).status).toBe('failed')
  })
})
