/** An empty YAML value is null. The API server must respond whichever field is null. */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { BUNDLED_RECORDINGS_DIR, readJsonLines } from '#test/reference/recording-files'
import { ApiServerHttpHarness, type TestHttpRequest } from '#test/support/api-server/http-harness'
import { IS_SOAK, takeTurns } from '#test/support/soak'

type Json = Readonly<Record<string, unknown>>
interface Case {
  readonly name: string
  readonly steps: readonly { readonly request: TestHttpRequest }[]
}
/** Manifests of nearly all kinds, from requests recorded against a real API server. */
const cases = readJsonLines<Case>(join(BUNDLED_RECORDINGS_DIR, 'api/defaults/create.jsonl')) ?? []

/** Many manifests share a field of their kind. Only the soak tries such a field again. */
const triedFields = new Set<string>()

/** Yields copies of `value`, each with a different field set to null. */
function* generateNullVariants(value: unknown, parent: string): Generator<unknown> {
  if (typeof value !== 'object' || value === null) return
  for (const key of Object.keys(value)) {
    const child = (value as Json)[key]
    const withChild = (replacement: unknown) =>
      Array.isArray(value) ? value.with(Number(key), replacement) : { ...value, [key]: replacement }
    const field = `${parent}.${Array.isArray(value) ? '*' : key}`
    if (IS_SOAK || !triedFields.has(field)) yield withChild(null)
    triedFields.add(field)
    for (const replacement of generateNullVariants(child, field)) yield withChild(replacement)
  }
}

/** Creates an API server with a namespace that has Pod Security warnings enabled. */
function createServer(): ApiServerHttpHarness {
  const server = new ApiServerHttpHarness()
  const post = (path: string, kind: string, name: string, labels?: Json) =>
    server.send({ method: 'POST', path, body: { apiVersion: 'v1', kind, metadata: { name, labels } } })
  post('/api/v1/namespaces', 'Namespace', 'defaults', { 'pod-security.kubernetes.io/warn': 'restricted' })
  for (const namespace of ['defaults', 'kube-system'])
    post(`/api/v1/namespaces/${namespace}/serviceaccounts`, 'ServiceAccount', 'default')
  return server
}

describe('a null field never crashes the API server', () => {
  test.each(takeTurns(cases, 0, 3).map((testCase) => [testCase.name, testCase] as const))('%s', (_, { steps }) => {
    const server = createServer()
    for (const { request } of steps) {
      const { path, body } = request
      const { name } = (body as { readonly metadata?: { readonly name?: string } }).metadata ?? {}
      const wasCreated = server.send(request).code === 201 && name !== undefined
      for (const variant of generateNullVariants(body, `${path} ${wasCreated}`)) {
        expect(server.send({ method: 'POST', path: `${path}?dryRun=All`, body: variant }).code).toBeGreaterThan(0)
        if (!wasCreated) continue
        expect(server.send({ method: 'PUT', path: `${path}/${name}?dryRun=All`, body: variant }).code).toBeGreaterThan(
          0,
        )
      }
    }
  })
})
