import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import type { KubernetesVersion } from '#api/versions/releases'
import { createCluster } from '#runtime/cluster/create'
import { Client as HttpClient } from '#test/support/api-server/fuzz-client'
import { type Client, POLICY_API, parseWarnings } from './conversation.ts'
import { SERVERS } from './servers.ts'

/** Lists in error messages are printed as Go values before Kubernetes 1.34, and always so by the simulator. */
const parse = (json: string) =>
  JSON.parse(json.replaceAll(/\[\]string\{(.*?)\}/g, (_, items) => `[${items.replaceAll(', ', ',')}]`))

const recorded = parse(gunzipSync(readFileSync('test/e2e/differential/admission/responses.json.gz')).toString())

function createClient(http: HttpClient): Client {
  const send: Client['send'] = async (method, path, object) => {
    const { code, headers, body } = http.send({
      method,
      path,
      headers: { 'content-type': 'application/json' },
      body: object,
    })
    const text = typeof body === 'string' ? body : new TextDecoder().decode(body)
    return { code, warnings: parseWarnings(headers['warning']), body: JSON.parse(text) }
  }
  return {
    send,
    storePolicy: (policy) => send('POST', `${POLICY_API}/validatingadmissionpolicies`, policy),
    settle: async () => http.advance(100),
  }
}

const cases = SERVERS.flatMap(({ featureGates, conversations }) =>
  Object.entries(conversations).flatMap(([version, byName]) =>
    Object.entries(byName).map(
      ([name, converse]) => [version as KubernetesVersion, name, converse, featureGates] as const,
    ),
  ),
)

test.each(cases)('%s answers %s like a real API server', async (kubernetesVersion, name, converse, featureGates) => {
  const cluster = createCluster({
    apiOnly: true,
    kubernetesVersion,
    featureGates,
    disabledAdmissionPlugins: [],
    serviceCidr: '10.96.0.0/12',
  })
  const results = await converse(createClient(new HttpClient(cluster)))
  expect(parse(JSON.stringify(results))).toEqual(recorded[`${kubernetesVersion} ${name}`])
})
