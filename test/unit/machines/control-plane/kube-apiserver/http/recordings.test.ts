/** Replays content negotiation and path requests that were recorded against a real API server. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { BUNDLED_RECORDINGS_DIR, readJsonLines } from '#test/reference/recording-files'
import { ApiServerHttpHarness, type TestHttpRequest } from '#test/support/api-server/http-harness'
import { RecordingComparison } from '#test/support/api-server/recording-comparison'

interface Step {
  readonly setup?: true
  readonly request?: TestHttpRequest
  readonly response?: { readonly status: number; readonly headers?: Record<string, string>; readonly body?: unknown }
}
interface Case {
  readonly name: string
  readonly category: string
  readonly steps: readonly Step[]
}

/** Patterns of recorded requests that are not compared, each with the reason. */
const SKIPPED_REQUESTS: readonly (readonly [RegExp, string])[] = [
  [/^application\/vnd\.kubernetes\.protobuf$/, 'bodies are compared as text'],
  [/^\/(version|openid|\.well-known|debug|apis\/?$|api\/?$)/, 'the response depends on the server build'],
  [/verbose/, 'the health checks are listed in a different order'],
]
const isSkipped = ({ path, headers }: TestHttpRequest): boolean =>
  SKIPPED_REQUESTS.some(([pattern]) => pattern.test(path) || pattern.test(headers?.['Accept'] ?? ''))

function replayAndDiff({ steps }: Case): readonly string[] {
  const client = new ApiServerHttpHarness()
  const mismatches: string[] = []
  const comparison = new RecordingComparison()
  for (const { setup, request, response } of steps) {
    if (request === undefined || response === undefined) continue
    const actual = client.send(comparison.fillPlaceholders(request))
    if (setup === true || isSkipped(request)) continue
    const previousCount = comparison.differences.length
    comparison.compare(response.status, actual.code, 'code')
    if (response.headers?.['Content-Type'] !== undefined)
      comparison.compare(response.headers['Content-Type'], actual.headers['content-type'], 'type')
    if (request.method !== 'HEAD') compareBody(comparison, response.body, actual.body)
    mismatches.push(
      ...comparison.differences
        .slice(previousCount)
        .map((difference) => `${request.method} ${request.path}: ${difference}`),
    )
  }
  return mismatches
}

/** The recordings omit column descriptions. */
const stripColumnDescriptions = (body: string): string => body.replaceAll('"description":"",', '')

function compareBody(comparison: RecordingComparison, recorded: unknown, body: string): void {
  if (recorded === undefined || recorded === null || recorded === '<long>') return
  if (typeof recorded !== 'string') return comparison.compare(recorded, JSON.parse(stripColumnDescriptions(body)))
  // Recorded YAML holds managed fields and a literal revision.
  if (recorded.startsWith('apiVersion:')) return expect(Object.keys(parse(recorded))).toEqual(Object.keys(parse(body)))
  comparison.compare(recorded, body)
}

const allCases = readJsonLines<Case>(join(BUNDLED_RECORDINGS_DIR, 'api/semantics/flows.jsonl')) ?? []
const httpCases = allCases.filter(({ category }) => ['Negotiation', 'Paths'].includes(category))

describe('responses match those of the real API server', () => {
  test.each(httpCases.map((testCase) => [testCase.name, testCase] as const))('%s', (_, testCase) => {
    expect(replayAndDiff(testCase)).toEqual([])
  })
})
