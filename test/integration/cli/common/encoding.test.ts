import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { loadManifests } from '#cli/public-api/node'
import { createCluster } from '#runtime/public-api/index'
import { createTempDirectory } from '#test/support/cli'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()
const DATA = { text: 'größe 🪐' }
const CONFIG_MAP = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\ndata: ${JSON.stringify(DATA)}\n`
const APPLICATION = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: a }
spec: { source: { repoURL: 'https://example.com/a.git', path: app }, destination: {} }`

describe.each([
  ['UTF-8', (text: string) => Buffer.from(text)],
  ['UTF-16LE', (text: string) => Buffer.from(text, 'utf16le')],
  ['UTF-16BE', (text: string) => Buffer.from(text, 'utf16le').swap16()],
])('%s with a byte order mark', (_name, encode) => {
  function write(files: Record<string, string>): string {
    const root = mkdtempSync(join(directory, 'case-'))
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, name)), { recursive: true })
      writeFileSync(join(root, name), encode(`\ufeff${text.replaceAll('\n', '\r\n')}`))
    }
    return root
  }

  test('a folder is read as the real kubectl reads it', async (context) => {
    const root = write({ 'a.yaml': CONFIG_MAP })
    expect(await loadManifests(root)).toMatchObject([{ data: DATA }])
    const real = spawnSync('kubectl', ['label', '--local', '-f', root, 'a=b', '-o=json'], { encoding: 'utf8' })
    skipUnlessInstalled(context, 'kubectl', real.error === undefined)
    expect(JSON.parse(real.stdout).data).toEqual(DATA)
  })

  test('the simulated kubectl applies a file', () => {
    const cluster = createCluster({ nodes: 0 })
    cluster.kubectl(['apply', '-f', write({ 'a.yaml': CONFIG_MAP })])
    expect(cluster.kubectl('get configmap a -o jsonpath={.data.text}')).toBe(DATA.text)
  })

  test('an application reads its folder', async () => {
    const root = write({ '.git/HEAD': '', 'argo.yaml': APPLICATION, 'app/a.yaml': CONFIG_MAP })
    expect(await loadManifests(join(root, 'argo.yaml'))).toContainEqual(expect.objectContaining({ data: DATA }))
  })

  test('a kustomization is audited', async () => {
    const root = write({ 'kustomization.yaml': 'resources: ["http://127.0.0.1:1/a.yaml"]' })
    await expect(loadManifests(root)).rejects.toThrow('pass --allow-remote')
  })
})
