import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { parse } from 'yaml'
import { InvalidInputError } from '#cli/common/errors'
import { postToControlApi } from '#cli/serve/control-client'
import { readKubeconfig, selectKubeconfig, writeKubeconfig } from '#cli/serve/kubeconfig'
import { createSymbolicLink, expectFileMode } from '#test/support/prerequisites'

const EXISTING = `# my clusters
kind: Config
clusters: [{name: work, cluster: {server: "https://example.com"}}]
users: [{name: work, user: {token: "yes"}}]
contexts: null
current-context: work
`
const client = { certificate: 'certificate', key: 'key' }
let directory: string
let file: string
const write = (server = 'https://127.0.0.1:1') =>
  writeKubeconfig(file, server, { authority: 'ca', server: client, client })
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'orrery-'))
  file = join(directory, 'config')
  return () => rmSync(directory, { recursive: true })
})

test('merging keeps other entries and comments, and replaces its own entries', () => {
  writeFileSync(file, EXISTING, { mode: 0o644 })
  write()
  write('https://127.0.0.1:2')
  const content = readFileSync(file, 'utf8')
  const own = { name: 'orrery' }
  const { clusters, users } = parse(EXISTING)
  expect(parse(content, { version: '1.1' })).toMatchObject({
    clusters: [...clusters, own],
    users: [...users, own],
    contexts: [own],
    'current-context': 'orrery',
  })
  expect(content).toContain('# my clusters')
  expect(readKubeconfig(file)).toEqual({ server: 'https://127.0.0.1:2', authority: 'ca', client })
  expect(readdirSync(directory)).toEqual(['config'])
  expectFileMode(file, 0o600)
})
test.each(['', '---\n', '{"kind":"Config","users":[]}', EXISTING])(
  '%j cannot be used until it is merged into',
  (content) => {
    writeFileSync(file, content)
    expect(() => readKubeconfig(file)).toThrow(InvalidInputError)
    write()
    expect(readKubeconfig(file).client).toEqual(client)
  },
)
test.each([
  'a: [',
  'text',
  '[]',
  'kind: Pod',
  '{"name":"app"}',
  'users: 1',
  'users: [null]',
  'users: *a',
  '{}\n---\n{}',
])('%j is rejected and left untouched', (content) => {
  writeFileSync(file, content)
  expect(write).toThrow(InvalidInputError)
  expect(() => readKubeconfig(file)).toThrow(InvalidInputError)
  expect(readFileSync(file, 'utf8')).toBe(content)
  expect(readdirSync(directory)).toEqual(['config'])
})
test('a symbolic link is followed, whether or not its target exists', () => {
  createSymbolicLink('target', file)
  for (const server of ['https://a', 'https://b']) {
    write(server)
    expect(lstatSync(file).isSymbolicLink()).toBe(true)
    expect(readKubeconfig(join(directory, 'target')).server).toBe(server)
  }
})
test("another program's lock is respected", () => {
  writeFileSync(`${file}.lock`, '')
  expect(write).toThrow('another program is changing it')
  expect(readdirSync(directory)).toEqual(['config.lock'])
})
test("a server's lock is removed only if that server is dead", () => {
  createSymbolicLink(`${process.pid}@${hostname()}`, `${file}.lock`)
  expect(write).toThrow('another program is changing it')
  rmSync(`${file}.lock`)
  createSymbolicLink(`${2 ** 30}@${hostname()}`, `${file}.lock`)
  write()
  expect(readdirSync(directory)).toEqual(['config'])
})
test('a KUBECONFIG list is searched for the cluster', () => {
  write()
  writeFileSync(`${file}-work`, EXISTING)
  expect(selectKubeconfig([`${file}-missing`, `${file}-work`, file])).toBe(file)
})
test('a directory and damaged credentials are invalid input', async () => {
  write()
  for (const path of [directory, file])
    await expect(postToControlApi(path, '/orrery/time', {})).rejects.toThrow(InvalidInputError)
})
