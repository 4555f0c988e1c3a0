/** Runs the golden transcripts in `test/integration/transcripts`. `npm run update` rewrites their expected output. */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { runTranscript } from '../support/transcript.ts'

const FOLDER = new URL('./transcripts/', import.meta.url)
const transcripts = readdirSync(FOLDER).filter((name) => name.endsWith('.txt'))

describe('transcript', () => {
  test.each(transcripts)('%s matches its golden output', { tags: 'update' }, async (name) => {
    const text = readFileSync(new URL(name, FOLDER), 'utf8')
    await expect(runTranscript(text)).toMatchFileSnapshot(`transcripts/${name}`)
  })
})

test('every fault is covered by a transcript', () => {
  const allText = transcripts.map((name) => readFileSync(new URL(name, FOLDER), 'utf8')).join('\n')
  const faults = [
    'crash',
    'stop',
    'pause',
    'resume',
    'power off',
    'power on',
    'partition',
    'heal',
    'reset',
    'delay',
    'skew',
  ]
  for (const fault of [...faults, 'slow disk', 'fill disk', 'free disk', 'lose disk'])
    expect(allText).toMatch(new RegExp(`^${fault} `, 'm'))
})

test('rejects unknown commands and invalid arguments', () => {
  expect(() => runTranscript('dance a b\n----\n')).toThrow('Unknown transcript command "dance a b"')
  expect(() => runTranscript('system atlantis\n----\n')).toThrow('Unknown sample system "atlantis"')
  expect(() => runTranscript('run fast\n----\n')).toThrow('"fast" is not a duration')
})
