import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { readBaseline, saveBaseline } from '#cli/check/baseline/file'
import { type Baseline, EMPTY_BASELINE, replaceExperiments } from '#runtime/manifest-check/baseline/entries'
import { createTempDirectory } from '#test/support/cli'
import { skipOnWindows } from '#test/support/prerequisites'
import { readText } from '#test/support/repository-files'

const file = join(createTempDirectory(), 'orrery.baseline.yaml')

/** Users have committed files of this format, so this text must open in every later release. */
const FORMAT_1 = `# The warnings, untested objects and downtime that the manifest check accepts. Commit this file.
# "vitest -u" or ORRERY_UPDATE=1 rewrites it, without any comments that you add.

format: 1
experiments: [deploy, drain, rollout]
warnings:
  - object: Deployment/shop/cart
    cause: dropped-requests
    experiments: [drain, rollout]
untested:
  - object: Service/shop/dns
    experiments: [deploy]
downtime:
  StatefulSet/shop/db:
    drain: until-node-returns
    rollout: 12s
`
const BASELINE: Baseline = {
  experiments: ['deploy', 'drain', 'rollout'],
  warnings: [{ object: 'Deployment/shop/cart', cause: 'dropped-requests', experiments: ['drain', 'rollout'] }],
  untested: [{ object: 'Service/shop/dns', experiments: ['deploy'] }],
  downtime: { 'StatefulSet/shop/db': { drain: 'until-node-returns', rollout: 12 } },
}
const CONFLICT = FORMAT_1.replace(
  '    rollout: 12s\n',
  '<<<<<<< HEAD\n    rollout: 12s\n||||||| base\n    rollout: 5s\n=======\n    rollout: 20s\n>>>>>>> other\n',
)

function read(text: string, isUpdate = false) {
  writeFileSync(file, text)
  return readBaseline(file, isUpdate)
}

const save = (updated: Baseline) => saveBaseline(file, undefined, { update: () => updated }).isWritten

beforeEach(() => rmSync(file, { force: true }))

test('the workloads without a Service are written on one line each, and read back', () => {
  const updated = { ...BASELINE, unserved: { 'Deployment/shop/worker': ['dropped-requests', 'no-budget'] } }
  save(updated)
  expect(readFileSync(file, 'utf8')).toContain('unserved:\n  Deployment/shop/worker: [dropped-requests, no-budget]\n')
  expect(readBaseline(file, false)).toEqual(updated)
})

describe('reading', () => {
  test('no file is no baseline', () => {
    expect(readBaseline(file, false)).toBeUndefined()
  })

  test.each([
    ['as written', FORMAT_1],
    ['with CRLF', FORMAT_1.replaceAll('\n', '\r\n')],
    ['with a byte order mark', `\ufeff${FORMAT_1}`],
    ['with seconds that lack their unit', FORMAT_1.replace('12s', '12')],
  ])('a file %s', (_, text) => {
    expect(read(text)).toEqual(BASELINE)
  })

  test('sections whose last entry was removed by hand are empty', () => {
    expect(read('format: 1\nexperiments: [deploy]\nwarnings:\ndowntime:\n  Pod/a/b:\n')).toEqual({
      experiments: ['deploy'],
      warnings: [],
      untested: [],
      downtime: { 'Pod/a/b': {} },
    })
  })

  test.each([
    ['a duration in minutes', FORMAT_1.replace('12s', '2m'), /yaml:16: .*rollout.*whole seconds/],
    ['a misspelt field', FORMAT_1.replace('cause:', 'couse:'), /yaml:\d+: .*couse/],
    ['a misspelt experiment', FORMAT_1.replace('drain: until', 'drian: until'), /yaml:15: .*drain/],
    ['broken YAML', FORMAT_1.replace('[deploy]', '[deploy'), /Correct the file, or delete it/],
    ['no content', '', /format.*is required/],
    ['a merge conflict', CONFLICT, /yaml:16: the file has an unresolved merge conflict/],
  ])('%s is refused with its place', (_, text, message) => {
    expect(() => read(text)).toThrow(message)
  })

  test.each([false, true])('a newer format is refused, whatever it contains (update: %s)', (isUpdate) => {
    expect(() => read('format: 2\nother: 1\n', isUpdate)).toThrow(/has format 2.*Upgrade kube-orrery/)
  })

  test('a link to a file outside the folder is refused', () => {
    skipOnWindows('symbolic links to files')
    symlinkSync(import.meta.filename, file)
    expect(() => readBaseline(file, false)).toThrow('is refused, because it is a link that leaves')
  })
})

describe('an update', () => {
  test('writes the format that the reference shows', () => {
    expect(save(BASELINE)).toBe(true)
    expect(readFileSync(file, 'utf8')).toBe(FORMAT_1)
    expect(readText('docs/reference/baseline.md')).toContain(FORMAT_1)
  })

  test.each(['8080', 'no', 'a: b # c', 'line\nbreak', '======='])('keeps the detail %j as text', (detail) => {
    const baseline = { ...BASELINE, warnings: [{ object: 'Pod/a/b', cause: 'x', detail, experiments: ['deploy'] }] }
    save(baseline)
    expect(readBaseline(file, false)).toEqual(baseline)
  })

  test('waits for another process, and keeps what that has written since the check began', async () => {
    const script = `
      const fs = require('node:fs')
      const [, file, text] = process.argv
      fs.writeFileSync(file + '.lock', '')
      console.log('locked')
      setTimeout(() => { fs.writeFileSync(file, text); fs.rmSync(file + '.lock') }, 200)`
    const other = spawn(process.execPath, ['--input-type=commonjs', '-e', script, file, FORMAT_1])
    await once(other.stdout, 'data')
    const own = { ...EMPTY_BASELINE, experiments: ['pod-loss'], downtime: { 'StatefulSet/shop/db': { 'pod-loss': 3 } } }
    saveBaseline(file, undefined, { update: (stored) => replaceExperiments(stored, own, []) })
    expect(readBaseline(file, false)).toEqual({
      ...BASELINE,
      experiments: ['deploy', 'drain', 'pod-loss', 'rollout'],
      downtime: { 'StatefulSet/shop/db': { drain: 'until-node-returns', 'pod-loss': 3, rollout: 12 } },
    })
    expect(existsSync(`${file}.lock`)).toBe(false)
  })

  test('leaves a file that says the same alone, with its comments', () => {
    writeFileSync(file, `${FORMAT_1}# Ask Kim.\n`)
    expect(save(BASELINE)).toBe(false)
    expect(readFileSync(file, 'utf8')).toContain('# Ask Kim.')
  })

  test.each(['\n', '\r\n'])('settles a merge conflict, and keeps the line ending %j', (ending) => {
    expect(read(CONFLICT.replaceAll('\n', ending), true)).toEqual(BASELINE)
    save(BASELINE)
    expect(readFileSync(file, 'utf8')).toBe(FORMAT_1.replaceAll('\n', ending))
  })
})
