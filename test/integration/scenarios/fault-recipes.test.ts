/** Runs both variants of each recipe in docs/guides/faults.md. */

import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { VARIANTS } from '../../../docs/examples/fault-recipes/variants.ts'

const REASONS: Readonly<Record<keyof typeof VARIANTS, RegExp>> = {
  hang: /a container restarts \(not within.*restarts = 0.*fault: pause 1 pod/s,
  registryOutage: /ImagePullBackOff.*fault: fail the pulls.*kubectl drain/s,
  slowDatabase: /restarts = 1.*fault: delay.*liveness probe failed.*timed out after 1s/s,
  partition: /readyReplicas = 0.*fault: partition.*readiness probe failed/s,
  crash: /11 of \d+ requests failed; the last outage began with: nothing listens on.*web has no ready endpoints/s,
  brokenReplica: /26 of \d+ requests failed.*responded with 503 because of the fault "fail HTTP/,
  memoryLeak: /kubelet created Event.*fault: consume 16Gi/s,
  cpuSpike: /missing request for cpu in container web/,
  dnsOutage: /BackoffLimitExceeded.*fault: fail DNS lookups.*ended with exit 1/s,
  lostConfigMap: /configmap "settings" not found.*fault: delete configmap\/settings/s,
}

describe.each(Object.keys(REASONS) as (keyof typeof VARIANTS)[])('%s', (name) => {
  test('passes with one setting', () => {
    const verdict = runScenario(VARIANTS[name].passing)
    expect([verdict.status, formatDiagnostics(verdict)]).toEqual(['passed', ''])
  })

  test('fails with the other, and the report says why', () => {
    const verdict = runScenario(VARIANTS[name].failing)
    expect(verdict.status).toBe('failed')
    expect(formatDiagnostics(verdict)).toMatch(REASONS[name])
  })
})

test('the guide quotes the code of each recipe', () => {
  const source = readFileSync('docs/examples/fault-recipes/recipes.ts', 'utf8').replaceAll(/^ +/gm, '')
  const guide = readFileSync('docs/guides/faults.md', 'utf8').replaceAll(/^ +/gm, '')
  const fragments = guide.match(/(?<=```ts fragment\n).*?(?=```)/gs) ?? []
  expect(fragments).toHaveLength(Object.keys(VARIANTS).length)
  for (const fragment of fragments) expect(source).toContain(fragment)
})
