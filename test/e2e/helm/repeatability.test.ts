/** A chart's random values are the same on every thread of the installed package, and in a replay. */
import { readdirSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { useHelm } from '#test/support/helm'
import { installPackage } from '#test/support/installed-package'
import { Workspace } from '../cli/workspace.ts'

const FILES = {
  'chart/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.0.0\n',
  'chart/templates/secret.yaml': `
{{ $password := randAlphaNum 16 | b64enc }}
{{ if .Values.keep }}{{ $password = dig "data" "password" $password (lookup "v1" "Secret" .Release.Namespace "db") }}{{ end }}
{ apiVersion: v1, kind: Secret, metadata: { name: db }, data: { password: "{{ $password }}" } }`,
  'db.test.ts': `
import { appendFileSync } from 'node:fs'
import { scenarioTest } from 'kube-orrery/vitest'

const read = (c) => c.get('secrets', 'db').data.password
for (const keep of [false, true])
  scenarioTest('keep=' + keep, { nodes: 1 }, (s) => {
    s.helm('install db ./chart --set keep=' + keep)
    const first = read(s)
    appendFileSync('passwords-' + keep, first + '\\n')
    s.always('the password stays', (c) => read(c) === first)
    s.helm('upgrade db ./chart --set keep=' + keep)
    s.run('30s')
  }, { faults: ['crash'], seeds: 3 })`,
}

test('a new password at each upgrade fails and replays, and lookup passes', { timeout: 600_000 }, async (context) => {
  useHelm(context, 4)
  const workspace = new Workspace(await installPackage(), { ...FILES, 'tmp/.keep': '' })
  context.onTestFinished(() => workspace.close())
  workspace.variables['TMPDIR'] = workspace.path('tmp')
  const readPasswords = (keep: boolean) => workspace.read(`passwords-${keep}`).trim().split('\n')

  const { output } = await workspace.run('test db.test.ts --workers 2', 1)
  expect(output).toMatch(/^FAIL {2}keep=false .*always: the password stays.*^PASS {2}keep=true/ms)
  expect(readPasswords(true).length).toBeGreaterThanOrEqual(3)
  expect(new Set(readPasswords(true)).size).toBe(1)
  // Another process removes the plans once orrery has ended.
  const listFolders = () => readdirSync(workspace.path('tmp')).filter((name) => name.startsWith('orrery'))
  await expect.poll(listFolders, { timeout: 120_000 }).toEqual([])

  const runCount = readPasswords(false).length
  const [, recording = ''] = /orrery replay (\S+\.json)/.exec(output) ?? []
  // Another machine compresses the releases differently.
  const recorded = workspace.read(recording)
  const foreign = recorded.replaceAll(/SDRzSU[\w+/=]+/g, (encoded) => {
    const release = gunzipSync(Buffer.from(atob(encoded), 'base64'))
    return btoa(gzipSync(release, { level: 1 }).toString('base64'))
  })
  expect(foreign).not.toBe(recorded)
  writeFileSync(workspace.path(recording), foreign)
  const replay = await workspace.run(`replay ${recording} db.test.ts`, 1)
  expect(replay.output).toContain('always: the password stays')
  expect(replay.output).not.toContain('diverged')
  expect(readPasswords(false).length).toBeGreaterThan(runCount)
  expect(new Set(readPasswords(false)).size).toBe(1)
})
