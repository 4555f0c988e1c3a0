/** `orrery draw --out PAGE.md` and `--check`. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const originalDirectory = process.cwd()
const directory = createTempDirectory()
const draw = (line: string, ...args: string[]) => runCliCommand(drawCommand(), ...line.split(' '), ...args)
const read = (file: string): string => readFileSync(file, 'utf8')
const writeDoor = (event: string, file = 'door.json') =>
  writeFileSync(file, JSON.stringify({ initial: 'open', states: { open: { on: { [event]: 'shut' } }, shut: {} } }))

const MARKER = '<!-- orrery draw door.json -->'
const OLD_BLOCK = '```mermaid\nold\n```'
let block = ''

beforeAll(async () => {
  process.chdir(directory)
  writeDoor('SHUT')
  block = `\`\`\`mermaid\n${(await draw('door.json --format mermaid')).out}\`\`\``
})
afterAll(() => process.chdir(originalDirectory))

describe('a Markdown page', () => {
  /** In `after`, `BLOCK` stands for the picture. */
  const PAGES: [name: string, before: string, after: string][] = [
    ['without a block', `# $& é\n\n${MARKER}\n\nEnd`, `# $& é\n\n${MARKER}\n\nBLOCK\n\nEnd`],
    ['that ends with the marker', MARKER, `${MARKER}\n\nBLOCK`],
    ['with no line above the block', `${MARKER}\n${OLD_BLOCK}\nEnd\n`, `${MARKER}\nBLOCK\nEnd\n`],
    ['with a second block', `${MARKER}\n\n${OLD_BLOCK}\n\n${OLD_BLOCK}\n`, `${MARKER}\n\nBLOCK\n\n${OLD_BLOCK}\n`],
    ['with other code below', `${MARKER}\n\`\`\`sh\nls\n\`\`\`\n`, `${MARKER}\n\nBLOCK\n\`\`\`sh\nls\n\`\`\`\n`],
    ['with an image of its own', `${MARKER}\n\n![a](a.svg)\n`, `${MARKER}\n\nBLOCK\n\n![a](a.svg)\n`],
    ['with the marker twice', `${MARKER}\n${MARKER}\n`, `${MARKER}\n\nBLOCK\n${MARKER}\n\nBLOCK\n`],
    ...[
      `\`\`\`\`md\n${OLD_BLOCK}\n${MARKER}\n${OLD_BLOCK}\n\`\`\`\``,
      `~~~\n${MARKER}\n~~~`,
      `- \`\`\`md\n  ${MARKER}\n  \`\`\``,
      `    ${MARKER}`,
      `\`\`\`${MARKER}\`\`\``,
      `<!-- orrery draw door.json --detail -->\n${OLD_BLOCK}`,
      '<!-- orrery draw door.json --depth -->',
    ].map((kept): [string, string, string] => [
      `with ${JSON.stringify(kept)}`,
      `${kept}\n\n${MARKER}\n`,
      `${kept}\n\n${MARKER}\n\nBLOCK\n`,
    ]),
  ]

  test.each(PAGES)('%s changes only below its marker', async (_, before, after) => {
    writeFileSync('page.md', before)
    expect(await draw('door.json --out page.md')).toEqual({ code: 0, out: '', err: '' })
    expect(read('page.md')).toBe(after.replaceAll('BLOCK', block))
    expect(await draw('door.json --out page.md --check')).toEqual({ code: 0, out: '', err: '' })
  })

  test.each(['utf8', 'utf16le'] as const)('keeps its byte order mark and line breaks in %s', async (encoding) => {
    writeFileSync('page.md', `\ufeff${MARKER}\r\n\r\nUnix\nWindows\r\n`, encoding)
    await draw('door.json --out page.md')
    const expected = `\ufeff${MARKER}\r\n\r\n${block.replaceAll('\n', '\r\n')}\r\n\r\nUnix\nWindows\r\n`
    expect(readFileSync('page.md', encoding)).toBe(expected)
  })

  test('keeps the picture in the item of a list', async () => {
    writeFileSync('page.md', `1. Door\n\n   ${MARKER}\n`)
    await draw('door.json --out page.md')
    expect(read('page.md')).toBe(`1. Door\n\n   ${MARKER}\n\n${block.replaceAll(/^(?=.)/gm, '   ')}\n`)
  })

  test('may spell the arguments in another way', async () => {
    writeDoor('SLAM', 'my door.json')
    writeFileSync('page.md', '<!--orrery draw --depth=1 --detail ".\\my door.json" --out page.md-->\n')
    expect(await draw('--detail --depth 1 --out page.md', 'my door.json')).toMatchObject({ code: 0 })
    expect(read('page.md')).toContain('SLAM')
  })

  test('keeps an edit that is made while the picture is drawn', async () => {
    const source = `import { appendFileSync } from 'node:fs'
import { createMachine } from 'xstate'
appendFileSync('page.md', 'An edit')
export default createMachine({ initial: 'on', states: { on: {} } })`
    writeFileSync('slow.ts', source)
    writeFileSync('page.md', '<!-- orrery draw slow.ts -->\n')
    await draw('slow.ts --out page.md')
    expect(read('page.md')).toMatch(/stateDiagram.*An edit$/s)
  })

  test('is created if it does not exist', async () => {
    await draw('door.json --out new/page.md')
    expect(read('new/page.md')).toBe(`${MARKER}\n\n${block}\n`)
  })

  test.each([
    ['no marker', '<!-- orrery draw other.json -->\n', `outside any code block:\n  ${MARKER}`],
    ['an open block', `${MARKER}\n\`\`\`mermaid\nText\n`, 'page.md:2: this code block is not closed'],
    ['an open block before another', `${MARKER}\n\`\`\`mermaid\nText\n${OLD_BLOCK}\n`, 'is not closed'],
    ['another encoding', `${MARKER}\né`, 'save the file as UTF-8'],
  ])('with %s is refused, and kept', async (_, text, message) => {
    writeFileSync('page.md', text, 'latin1')
    expect(await draw('door.json --out page.md')).toMatchObject({ code: 2, err: expect.stringContaining(message) })
    expect(readFileSync('page.md', 'latin1')).toBe(text)
  })

  test('links to an image of a picture that Mermaid cannot show', async () => {
    const line = '--timeline --nodes 1 --out run.md'
    const pod = '{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: a, image: a }] } }'
    writeFileSync('pod.yaml', pod)
    await draw(line, 'pod.yaml')
    const [, image = ''] = /^<!--.*-->\n\n!\[timeline\]\((.*)\)\n$/.exec(read('run.md')) ?? []
    expect(read(image)).toMatch(/^<svg/)
    writeFileSync(image, '<svg/>')
    const { code, err } = await draw(line, 'pod.yaml', '--check')
    expect([code, err.match(/.* is out of date/g)]).toEqual([1, [`${image} is out of date`]])
  })
})

describe('--check', () => {
  test.each(['check.md', 'check.svg', 'check.mmd', 'check.html'])('tells whether %s is stale', async (file) => {
    const line = `gate.json --out ${file}`
    writeDoor('SHUT', 'gate.json')
    expect(await draw(line, '--check')).toMatchObject({ code: 1, err: expect.stringContaining('does not exist') })
    expect(existsSync(file)).toBe(false)
    await draw(line)
    const checkedOut = read(file).replaceAll('\n', '\r\n')
    writeFileSync(file, checkedOut)
    expect(await draw(line, '--check')).toEqual({ code: 0, out: '', err: '' })
    writeDoor('SLAM', 'gate.json')
    const err = `${file} is out of date.\nTo update the picture, run: orrery draw ${line}\n`
    expect(await draw(line, '--check')).toEqual({ code: 1, out: '', err })
    expect(read(file)).toBe(checkedOut)
  })

  test('compares all machines, and creates no folder', async () => {
    expect(await draw('--all --format json --out all --check')).toMatchObject({ code: 1 })
    expect(existsSync('all')).toBe(false)
  })

  test('needs a file', async () => {
    expect(await draw('door.json --check')).toMatchObject({ code: 2, out: '' })
  })
})
