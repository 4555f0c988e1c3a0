/** Reads the examples and the quoted output of the documentation. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

/** These pages are generated, and their generators have their own tests. */
const GENERATED_PAGES = ['docs/reference/cli.md', 'docs/reference/findings.md']

/** The first runs in real time, so its output varies. The others have their own tests. */
const PAGES_WITH_OTHER_TESTS = [
  'external-operator.md',
  'real-cluster.md',
  'troubleshooting.md',
  'two-phase-commit.md',
  'verdicts.md',
  'waiting.md',
  'warnings.md',
]

/** Whether test/e2e/cli/guides.test.ts produces and compares the quoted output of the page. */
export const hasTestedQuotations = (page: string): boolean => !PAGES_WITH_OTHER_TESTS.includes(basename(page))

/** The examples of this page need Helm. */
export const HELM_GUIDE = 'docs/guides/helm.md'

/** Lists the pages whose examples are tested, relative to the root of the repository or the package. */
export function listGuides(root: string): string[] {
  const pages = ['docs/concepts', 'docs/guides', 'docs/recipes', 'docs/reference']
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}`))
    .filter((path) => path.endsWith('.md') && !GENERATED_PAGES.includes(path))
  return ['README.md', 'docs/cheat-sheet.md', 'docs/troubleshooting.md', ...pages]
}

interface CodeBlock {
  readonly language: string
  readonly code: string
}

/** Lists the code blocks in Markdown text. */
export const parseCodeBlocks = (markdown: string): CodeBlock[] =>
  [...markdown.matchAll(/^```([^\n]*)\n(.*?)^```/gms)].map(([, language = '', code = '']) => ({
    language,
    code,
  }))

const listCodeBlocks = (page: string) => parseCodeBlocks(readFileSync(page, 'utf8'))
const isQuotation = ({ language }: CodeBlock): boolean => ['', 'text'].includes(language)
const readFileName = (code: string): string | undefined => /^(?:#|\/\/) ([\w.-]+\.(?:ts|yaml))/.exec(code)?.[1]

/** Lists the blocks that have the language `text`, or none. */
export const listQuotedOutputs = (page: string): string[] =>
  listCodeBlocks(page)
    .filter(isQuotation)
    .map(({ code }) => code)

/**
 * Returns, for each quoted output, the name of the script that prints it, or undefined if something else does. Such a
 * script is the code block before the quotation, has a file name, and calls `console.log`.
 */
export function listQuotedScripts(page: string): (string | undefined)[] {
  return listCodeBlocks(page).flatMap((block, i, blocks) => {
    if (!isQuotation(block)) return []
    const previous = blocks[i - 1]
    if (previous?.language !== 'ts' || !previous.code.includes('console.log(')) return [undefined]
    return [readFileName(previous.code)]
  })
}

/** Lists the blocks with the language `ts fragment` that a quoted output follows. */
export const listFragmentsWithOutput = (page: string): string[] =>
  listCodeBlocks(page).flatMap(({ language, code }, i, blocks) =>
    language === 'ts fragment' && blocks[i + 1]?.language === 'text' ? [code] : [],
  )

/**
 * Saves each code block under the name in its first line. Unnamed blocks are numbered; `ts fragment` is skipped.
 * A file that the page tells its reader to copy from the package is copied too.
 *
 * @returns The names of the TypeScript files.
 */
export function extractExamples(page: string, target: string): string[] {
  mkdirSync(target, { recursive: true })
  const root = page.replace(/(docs[\\/].*|README\.md)$/, '')
  for (const [, file = ''] of readFileSync(page, 'utf8').matchAll(/^cp node_modules\/kube-orrery\/(\S+) \.$/gm))
    copyFileSync(join(root, file), join(target, basename(file)))
  const examples = listCodeBlocks(page).filter(({ language }) => ['ts', 'yaml'].includes(language))
  return examples.flatMap(({ language, code }, i) => {
    const name = readFileName(code) ?? `example-${i}${code.includes("vitest'") ? '.test' : ''}.${language}`
    writeFileSync(join(target, name), code)
    return language === 'ts' ? [name] : []
  })
}
