/** What a report says besides its trace. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import type { InspectorPageConfig } from '#cli/inspector/protocol'
import { recordInput, traceRecordedInput } from '#cli/inspector/run-input'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { type LoadedScenario, loadScenarios } from '#cli/testing/test-files/load'
import { createCluster } from '#runtime/cluster/create'
import type { TraceChunk } from '#runtime/inspection/trace/trace'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

const ENTITIES: Record<string, string> = { quot: '"', lt: '<', gt: '>', amp: '&', apos: "'" }

function readReport(file: string): InspectorPageConfig & Pick<TraceChunk, 'markers'> {
  const page = readFileSync(file, 'utf8')
  const config = /data-config="([^"]*)"/
    .exec(page)?.[1]
    ?.replaceAll(
      /&(?:#(\d+)|(\w+));/g,
      (_, code: string, name: string) => ENTITIES[name] ?? String.fromCharCode(Number(code)),
    )
  const payload = gunzipSync(Buffer.from(/id="payload"[^>]*>([^<]*)/.exec(page)?.[1] ?? '', 'base64'))
  return { ...JSON.parse(config ?? ''), markers: JSON.parse(String(payload).split('\n')[0] ?? '').markers }
}

const indent = (code: string): string => code.replaceAll(/^/gm, '  ')

const CHECK = `eventually('scaled', (c) => {
  const web = c.deployment('web')
  return web.availableReplicas === 3
}, { within: '5s' })`

const MISSPELT = `import { scenarioTest } from 'kube-orrery/vitest'
scenarioTest('scales', { nodes: 1 }, ({ kubectl, eventually }) => {
kubectl('create deployment web --image=example.com/web:1')
kubectl.patch('deployment/web', { spec: { replicaz: 3 } })
${indent(CHECK)}
})`

async function failUnderRunner(name: string, ci: string | undefined): Promise<string> {
  vi.stubEnv('CI', ci)
  onTestFinished(() => void vi.unstubAllEnvs())
  const [scenario] = await loadScenarios(write(name, MISSPELT))
  return String(await assertScenario(scenario as LoadedScenario, {}).catch(String))
}

/** Returns the lines of a failure's message from its first warning on. */
const listPrintedNotes = (message: string): string[] => message.slice(message.indexOf('WARN')).split('\n')

test("the report of a test runner's failure has the notes of the terminal, and the whole check", async () => {
  const message = await failUnderRunner('ci.test.ts', 'true')
  const { caveats, script } = readReport(/Inspect: (.*)/.exec(message)?.[1] ?? '')
  expect(message).toMatch(/WARN.*replicaz.*Assumptions/s)
  expect(caveats).toEqual(expect.arrayContaining(listPrintedNotes(message)))
  expect(script?.find(({ hasFailed }) => hasFailed)?.source).toBe(CHECK)
})

test('the command that inspects such a failure shows the same notes', async () => {
  const message = await failUnderRunner('local.test.ts', undefined)
  const paths = /Inspect: orrery inspect (.*)/.exec(message)?.[1]?.split(' ') ?? []
  const { caveats } = await traceRecordedInput(await recordInput(paths, {}, {}, { hasScript: true }))
  expect(caveats).toEqual(expect.arrayContaining(listPrintedNotes(message)))
})

test('the report of a matcher has the warnings that the matcher has printed', async (context) => {
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => warn.mockRestore())
  const cluster = createCluster({ nodes: 0 })
  cluster.kubectl('create deployment web --image=nginx')
  cluster.kubectl.patch('deployment/web', { spec: { replicaz: 3 } })
  const message = matchers.toBecomeReady
    .call({ ...expect.getState(), task: context.task }, cluster, { within: '5s' })
    .message()
  // The report is written only when the test fails, which this one does not.
  await (context.task as { onFailed?: ((context: object) => unknown)[] }).onFailed?.pop()?.(context)
  const [_heading, ...printed] = String(warn.mock.lastCall?.[0]).trimEnd().split('\n')
  expect(printed[0]).toContain('WARN')
  expect(readReport(/Inspect: (.*)/.exec(message)?.[1] ?? '').caveats).toEqual(expect.arrayContaining(printed))
})

test('an inconclusive run without a failure is marked with its reason', async () => {
  const pod = `{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: a, image: nginx, envFrom: [{ configMapRef: { name: absent } }] }] } }`
  const report = join(directory, 'inconclusive.html')
  await runCliCommand(runCommand(), write('pod.yaml', pod), '--nodes', '1', '--quiet', '--report', report)
  expect(readReport(report).markers.at(-1)).toMatchObject({
    text: expect.stringMatching(/^Your manifests need 1 object/),
    verdict: { status: 'inconclusive' },
  })
})

const CONDITION = `on: (c) => {
  const wanted = 2
  const maps = c.get('configmaps', { namespace: 'default' })
  return maps.length > wanted
},`

const MODEL = `import { createCluster } from 'kube-orrery'
import { createMachine } from 'xstate'
export default {
machine: createMachine({ id: 'lamp', initial: 'on', states: { on: {} } }),
setup: () => createCluster({ nodes: 0 }),
events: {},
states: {
${indent(CONDITION)}
},
}`

test('the report of a model has its failed condition from the first line, and not from the first read', async () => {
  const report = join(directory, 'model.html')
  await runCliCommand(testCommand(), write('lamp.test.ts', MODEL), '--report', report)
  expect(readReport(report).model?.failedLine).toEqual({
    location: expect.stringContaining('lamp.test.ts:10'),
    source: CONDITION,
  })
})
