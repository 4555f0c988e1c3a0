/** An ordinary application, and the ordinary test that judges each variant of it. */
import { readFileSync } from 'node:fs'
import { scenario } from 'kube-orrery'
import { runScenario } from 'kube-orrery/testing'
import { parseAllDocuments } from 'yaml'
import { formatFailure } from '#cli/testing/runs/verdict'
import type { ApiObject } from '#protocol/objects'

export type Manifests = readonly ApiObject[]

export interface TestResult {
  readonly outcome: 'fails' | 'inconclusive' | 'warns' | 'passes'
  /** The failure, the reason why there is no verdict, or the warnings. */
  readonly message: string
}

export const APPLICATION: Manifests = parseAllDocuments(
  readFileSync(new URL('application.yaml', import.meta.url), 'utf8'),
).map((document) => document.toJS())

const URLS = ['https://shop.example.com/', 'https://api.example.com/orders']

/** These options only describe the platform and the calls. None of them makes the simulation stricter. */
const OPTIONS = {
  nodes: 2,
  ingress: true,
  metricsServer: true,
  images: [
    { image: 'shop/web', dependsOn: ['$(API_URL)'] },
    { image: 'shop/api', dependsOn: ['$(DATABASE_URL)'] },
  ],
}

const createTest = (manifests: Manifests) =>
  scenario('serves through a restart', OPTIONS, ({ apply, waitForReady, traffic, kubectl, run, assert }) => {
    apply(manifests)
    waitForReady({ within: '3m' })
    const clients = URLS.map((url) => traffic(url, { from: 'outside', perSecond: 1 }))
    run('3s')
    for (const client of clients) assert.equal(client.failed, 0)

    kubectl('rollout restart deployment')
    for (const name of kubectl('get deployments -o name').trim().split('\n')) kubectl(`rollout status ${name}`)
    run('8s')
    for (const client of clients) assert.equal(client.failed, 0)
  })

export function runTest(manifests: Manifests): TestResult {
  const { status, failures, inconclusive, warnings } = runScenario(createTest(manifests))
  if (status === 'failed')
    return { outcome: 'fails', message: failures.flatMap((failure) => formatFailure('', failure).slice(1)).join('\n') }
  if (status !== 'passed') return { outcome: 'inconclusive', message: String(inconclusive) }
  return {
    outcome: warnings.length > 0 ? 'warns' : 'passes',
    message: warnings.map(({ id, message }) => `${id} ${message}`).join('\n'),
  }
}
