import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { createPatchLocator } from '#cli/check/fix/placement'
import { getConfiguredProfile } from '#cli/input/config'
import { loadManifestPaths } from '#cli/input/manifests'
import { createTempDirectory, WEB_DEPLOYMENT_YAML as WEB } from '#test/support/cli'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()
const profile = getConfiguredProfile({})
const isInstalled = (program: string) => spawnSync(program, ['version']).status === 0
let count = 0

function writeFolder(files: Readonly<Record<string, string>>): string {
  const folder = join(directory, `input-${count++}`)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

const writeChart = (template: string, values: string): string =>
  writeFolder({
    'Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0',
    'values.yaml': values,
    'templates/web.yaml': template,
  })

function locate(path: string, spec: object, options = {}) {
  const { manifests } = loadManifestPaths([path], profile, options)
  return createPatchLocator(
    [path],
    manifests,
    profile,
    options,
  )({ object: 'Deployment/default/web', patch: { spec }, description: '' })
}

const withReplicas = (expression: string) => WEB.replace('replicas: 2', `replicas: {{ ${expression} }}`)
const withBlock = (key: string, value: string) =>
  `${WEB}          {{- with .Values.${value} }}\n          ${key}: {{- toYaml . | nindent 12 }}\n          {{- end }}\n`
const inContainer = (fields: object) => ({ template: { spec: { containers: [{ name: 'web', ...fields }] } } })
const PRE_STOP = inContainer({ lifecycle: { preStop: { sleep: { seconds: 5 } } } })
const CONFIG_MAP =
  '---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: peers }\ndata: { count: "{{ .Values.copies }}" }'

describe('in a chart', () => {
  const hasHelm = isInstalled('helm')
  beforeEach((context) => skipUnlessInstalled(context, 'helm', hasHelm))

  test.each([
    [
      'a value of any name',
      withReplicas('.Values.web.copies'),
      'replicas: 1\nweb: { copies: 1 }',
      { replicas: 2 },
      ['web.copies=2'],
    ],
    ['a value without a default', withReplicas('.Values.size | default 1'), '', { replicas: 2 }, ['size=2']],
    ['a value under a dotted key', withReplicas('index .Values "a.b"'), 'a.b: 1', { replicas: 2 }, ['a\\.b=2']],
    ['a block', withBlock('lifecycle', 'hooks'), 'hooks: {}', PRE_STOP, ['hooks.preStop.sleep.seconds=5']],
    [
      'a block behind a switch',
      `${WEB}          {{- if .Values.preStop.enabled }}\n          lifecycle: { preStop: { sleep: { seconds: {{ .Values.preStop.seconds }} } } }\n          {{- end }}`,
      'preStop: { enabled: false, seconds: 10 }',
      PRE_STOP,
      ['preStop.enabled=true', 'preStop.seconds=5'],
    ],
    [
      'a removal',
      `${WEB}  strategy: {{ toJson .Values.update }}`,
      'update: { type: RollingUpdate, rollingUpdate: { maxSurge: 1 } }',
      { strategy: { type: 'Recreate', rollingUpdate: null } },
      ['update.type=Recreate', 'update.rollingUpdate=null'],
    ],
    [
      'a value beside random output',
      withReplicas('.Values.copies').replace('name: web', 'name: web\n  annotations: { roll: r{{ randAlpha 9 }} }'),
      'copies: 1',
      { replicas: 2 },
      ['copies=2'],
    ],
  ])('finds %s', (_name, template, values, spec, set) => {
    expect(locate(writeChart(template, values), spec)).toEqual({
      kind: 'helm',
      set,
      missing: [],
      related: [],
      alsoChanges: [],
    })
  })

  test('says which fields no value sets, and what else a value changes', () => {
    const chart = writeChart(withReplicas('.Values.copies') + CONFIG_MAP, 'copies: 1\nlifecycle: {}')
    expect(locate(chart, { replicas: 2, ...PRE_STOP })).toMatchObject({
      set: ['copies=2'],
      missing: ['spec.template.spec.containers[0].lifecycle'],
      alsoChanges: ['ConfigMap/peers'],
    })
  })

  test('does not claim a value that gives another result', () => {
    const chart = writeChart(withReplicas('mul .Values.replicas 3'), 'replicas: 1')
    expect(locate(chart, { replicas: 4 })).toMatchObject({
      set: [],
      missing: ['spec.replicas'],
      related: ['replicas=4'],
    })
  })

  test('finds the value of a packed subchart under its alias', () => {
    const dependencies = 'dependencies: [{ name: web, version: 1.0.0, alias: front }]'
    const parent = writeFolder({ 'Chart.yaml': `apiVersion: v2\nname: shop\nversion: 1.0.0\n${dependencies}` })
    spawnSync('helm', [
      'package',
      writeChart(withReplicas('.Values.copies'), 'copies: 1'),
      '-d',
      join(parent, 'charts'),
    ])
    expect(locate(parent, { replicas: 4 }, { set: ['front.copies=3'] })).toMatchObject({ set: ['front.copies=4'] })
  })
})

test('the patch of a kustomization belongs in the overlay', (context) => {
  skipUnlessInstalled(context, 'kustomize', isInstalled('kustomize'))
  const folder = writeFolder({
    'kustomization.yaml': 'resources: [base]',
    'base/kustomization.yaml': 'resources: [web.yaml]',
    'base/web.yaml': WEB,
  })
  expect(locate(folder, { replicas: 3 })).toEqual({
    kind: 'kustomize',
    kustomization: join(folder, 'kustomization.yaml'),
  })
})
