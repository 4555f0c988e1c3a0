import { readFileSync } from 'node:fs'
import { describe } from 'vitest'
import { testAgainstBusyBox, testNotSimulated } from '#test/support/busybox'

/** A file has one script on each line. A line that starts with `> ` continues a script, and one with `#` is a heading. */
const readScripts = (name: string): readonly string[] =>
  readFileSync(new URL(`language/${name}.txt`, import.meta.url), 'utf8')
    .trim()
    .split(/\n(?!> )/)
    .filter((script) => !script.startsWith('#'))
    .map((script) => script.replaceAll('\n> ', '\n'))

describe('as in BusyBox', () => testAgainstBusyBox(readScripts('busybox')))
describe('as in Bash', () => testAgainstBusyBox(readScripts('bash'), { shell: 'bash' }))
describe('as in dash', () => testAgainstBusyBox(readScripts('dash'), { shell: 'dash' }))
testNotSimulated(readScripts('not-simulated'))
