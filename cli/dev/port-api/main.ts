/**
 * Ports code from the API of commit 9cf8c167c to the present one, in place. Run it once on each file, because the
 * two APIs give some calls different meanings.
 *
 *     npx tsx cli/dev/port-api/main.ts [--only RULE] FILE_OR_FOLDER...
 *
 * It ports TypeScript, JavaScript, the code blocks of Markdown, and code in template literals of several lines.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import ts from 'typescript'
import type { Editor, PortingRule } from './rule.ts'

interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

const PORTED_FILE = /\.([cm]?[jt]sx?|md)$/
const SKIPPED_FOLDERS = ['node_modules', 'dist', '.git']
const CODE_BLOCK = /(?<=^ *```(?:ts|js|typescript|javascript)\b.*\n)[\s\S]*?(?=^ *```$)/gm

function listFiles(path: string): string[] {
  if (!statSync(path).isDirectory()) return PORTED_FILE.test(path) ? [path] : []
  const entries = readdirSync(path).filter((name) => !SKIPPED_FOLDERS.includes(name))
  return entries.flatMap((name) => listFiles(join(path, name)))
}

/** Collects the edits of one piece of code, which starts at `offset` in the file's `text`. */
function collectEdits(file: string, text: string, offset: number, code: string, rule: PortingRule): Edit[] {
  const edits: Edit[] = []
  const editor: Editor = {
    replace: (node, replacement) => editor.replaceRange(node.getStart(), node.getEnd(), replacement),
    replaceRange: (start, end, replacement) =>
      void edits.push({ start: offset + start, end: offset + end, text: replacement }),
    report(node, advice) {
      const line = text.slice(0, offset + node.getStart()).split('\n').length
      console.log(`${file}:${line}: ${advice}`)
    },
  }
  const visit = (node: ts.Node): void => {
    rule(node, editor)
    // Tests keep the source of other test files in template literals.
    if (ts.isTemplateLiteral(node) && node.getText().includes('\n')) {
      const inner = maskSubstitutions(node)
      edits.push(...collectEdits(file, text, offset + node.getStart() + 1, inner, rule))
    }
    ts.forEachChild(node, visit)
  }
  visit(ts.createSourceFile(file.endsWith('x') ? 'code.tsx' : 'code.ts', code, ts.ScriptTarget.Latest, true))
  return edits
}

/** Returns the inside of a template, in which `${…}` and escaped backticks are identifiers of the same length. */
function maskSubstitutions(template: ts.TemplateLiteral): string {
  const characters = template.getText().split('')
  const start = template.getStart()
  const spans = ts.isTemplateExpression(template) ? template.templateSpans : []
  for (const { pos, literal } of spans) characters.fill('$', pos - 2 - start, literal.getStart() + 1 - start)
  return characters.slice(1, -1).join('').replaceAll('\\`', '$$$$')
}

function applyEdits(file: string, text: string, edits: readonly Edit[]): string {
  let result = ''
  let position = 0
  for (const { start, end, text: replacement } of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    // A rule that copies masked text would lose the substitution behind it.
    const copiesMask = /\${2,}/.test(replacement)
    if (start < position || copiesMask) {
      console.log(`${file}:${text.slice(0, start).split('\n').length}: port by hand, to ${replacement}`)
      continue
    }
    result += text.slice(position, start) + replacement
    position = end
  }
  return result + text.slice(position)
}

function port(file: string, text: string, rule: PortingRule): string {
  const blocks = file.endsWith('.md') ? [...text.matchAll(CODE_BLOCK)] : [{ index: 0, 0: text }]
  const edits = blocks.flatMap((block) => collectEdits(file, text, block.index, block[0], rule))
  return applyEdits(file, text, edits)
}

/** Each file in `rules` exports one rule as `rule`. They run in the order of their names. */
async function loadRules(only: string | undefined): Promise<PortingRule[]> {
  const folder = new URL('rules/', import.meta.url)
  const names = readdirSync(folder)
    .map((file) => basename(file, '.ts'))
    .sort()
  if (only !== undefined && !names.includes(only))
    throw new Error(`There is no rule "${only}". Choose from ${names.join(', ')}.`)
  const selected = only === undefined ? names : [only]
  return Promise.all(selected.map(async (name) => (await import(new URL(`${name}.ts`, folder).href)).rule))
}

const { values, positionals } = parseArgs({ options: { only: { type: 'string' } }, allowPositionals: true })
const rules = await loadRules(values.only)
for (const file of positionals.flatMap(listFiles)) {
  const original = readFileSync(file, 'utf8')
  const ported = rules.reduce((text, rule) => port(file, text, rule), original)
  if (ported !== original) writeFileSync(file, ported)
}
