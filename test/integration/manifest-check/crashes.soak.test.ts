import { expect, test } from 'vitest'
import { checkManifests } from '#runtime/public-api/testing'
import { script, service, web } from '#test/support/fixtures/manifest-check'

const check = (text: string, container = {}, verify = false) =>
  checkManifests(
    [service(), web({ replicas: 1 }, {}, { ...script(`set -e; ${text}; exec httpd -f -p 80`), ...container })],
    {
      experiments: ['deploy'],
      timeout: '30s',
      cluster: { nodes: 1, zones: 1 },
      verify,
    },
  ).findings

test('the evidence of a crash begins with the last line of the log', () => {
  const [finding] = check('echo starting; mkdir -p /tmp/cache', { securityContext: { readOnlyRootFilesystem: true } })
  expect(finding?.evidence[0]).toBe(
    "Container web last logged: mkdir: can't create directory '/tmp/cache': Read-only file system",
  )
})

test("a crash over a Service's variable is fixed by disabling the service links", () => {
  expect(check('if [ -n "$WEB_PORT" ]; then echo "bad port $WEB_PORT"; exit 1; fi', {}, true)).toMatchObject([
    { cause: 'crash', verified: true, fix: expect.stringContaining('WEB_PORT') },
  ])
})

test.each(['$KUBERNETES_PORT', 'tcp://$WEB_SERVICE_HOST:5432'])('a crash over %s is no fault of the links', (value) => {
  expect(check(`echo "cannot reach ${value}"; exit 1`)).toMatchObject([
    { cause: 'crash', fix: expect.not.stringContaining('enableServiceLinks') },
  ])
})
