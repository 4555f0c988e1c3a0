/** Outside a scenario, no output filter runs, so an error must itself hide the credentials that Helm has quoted. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { inspect } from 'node:util'
import { beforeEach, expect, test } from 'vitest'
import { resetFilter } from '#cli/output/filter'
import { loadConfig, loadManifests } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { createTempDirectory } from '#test/support/cli'
import { isHelmInstalled, writeChartOf } from '#test/support/helm'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()
const booted = createCluster({ nodes: 0 })
beforeEach((context) => {
  skipUnlessInstalled(context, 'helm', isHelmInstalled())
  resetFilter()
})

function write(name: string, content: string): string {
  const file = join(directory, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
  return file
}

const chart = join(directory, 'chart')
write('chart/Chart.yaml', 'apiVersion: v2\nname: app\nversion: 1.0.0')
write('chart/values.yaml', 'apiKey: Canary-default-71\ncolour: turquoise\nfails: true')
write('chart/charts/sub/Chart.yaml', 'apiVersion: v2\nname: sub\nversion: 1.0.0')
write('chart/charts/sub/values.yaml', 'token: Canary-subchart-72')
write('chart/templates/a.yaml', '{{ if .Values.fails }}{{ fail (toJson .Values) }}{{ end }}')
const values = write('given.yaml', 'password: Canary-file-73')
const set = 'db.password=Canary-set-74'
const keyFile = write('key.txt', 'Canary-content-75')
const flags = ['-f', values, '--set', set, '--set-file', `privateKey=${keyFile}`]
write('orrery.config.yaml', `manifests: [chart]\nvalues: [given.yaml]\nset: [${set}]`)

async function expectRedactedError(run: () => unknown): Promise<void> {
  const error = await (async () => run())().catch((thrown: unknown) => thrown)
  const printed = `${(error as Error).message}\n${inspect(error)}`
  expect(printed).toContain('"colour":"turquoise"')
  expect(printed.match(/Canary-\w+/g)).toBeNull()
}

test.each(['install', 'template'])('the error of helm %s hides credentials', (verb) =>
  expectRedactedError(() => booted.fork().helm([verb, 'app', chart, ...flags])),
)

test('the error of helm upgrade hides credentials', () => {
  const cluster = booted.fork()
  cluster.helm(['install', 'app', writeChartOf(directory, [])])
  return expectRedactedError(() => cluster.helm(['upgrade', 'app', chart, ...flags]))
})

test.each(['install', 'template'])('helm %s learns the defaults of a subchart that Chart.yaml omits', (verb) => {
  const cluster = booted.fork()
  cluster.helm([verb, 'app', chart, '-f', values, '--set=fails=false'])
  expect(getRedactor(cluster).redactText('Canary-subchart-72 Canary-file-73')).toBe('<redacted> <redacted>')
})

test.each<[string, () => unknown]>([
  ['loadManifests', () => loadManifests(chart, { values: [values], set: [set] })],
  ['loadConfig', () => loadConfig(directory)],
  ['apply', () => booted.fork().apply(chart)],
])('the error of %s hides credentials', (_, run) => expectRedactedError(run))

test('an invalid command line does not quote the value of a stored Secret', () => {
  const { kubectl, helm } = booted.fork()
  kubectl('create secret generic login --from-literal=a=Canary-stored-76')
  expect(() => helm(['template', 'app', 'Canary-stored-76'])).toThrow('"<redacted>" is neither a folder')
  expect(() => helm.attempt('install --Canary-stored-76')).toThrow('the flag --<redacted> of')
})

test.each(Object.entries({ loadManifests, loadConfig }))(
  '%s does not quote a credential if "set" is no list',
  async (_, load) => {
    await expect(load(directory, { set: set as never })).rejects.toThrow(/set: expected a list .*, but got a string$/)
  },
)
