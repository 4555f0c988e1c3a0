/** Reads the examples and the quoted output of the documentation. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the pages whose examples are tested, relative to the root of the repository or the package. */
export function listGuides(root: string): string[] {
  const guides = readdirSync(join(root, 'docs/guides')).filter((name) => name.endsWith('.md'))
  return ['README.md', 'docs/cheat-sheet.md', ...guides.map((name) => `docs/guides/${name}`)]
}

const listCodeBlocks = (page: string): { language: string; code: string }[] =>
  [...readFileSync(page, 'utf8').matchAll(/^```([^\n]*)\n(.*?)^```/gms)].map(([, language = '', code = '']) => ({
    language,
    code,
  }))

/** Lists the blocks that have the language `text`, or none. */
export const listQuotedOutputs = (page: string): string[] =>
  listCodeBlocks(page).flatMap(({ language, code }) => (['', 'text'].includes(language) ? [code] : []))

/**
 * Saves each code block under the name in its first line. Unnamed blocks are numbered; `ts fragment` is skipped.
 *
 * @returns The names of the TypeScript files.
 */
export function extractExamples(page: string, target: string): string[] {
  mkdirSync(target, { recursive: true })
  const examples = listCodeBlocks(page).filter(({ language }) => ['ts', 'yaml'].includes(language))
  return examples.flatMap(({ language, code }, i) => {
    const name =
      /^(?:#|\/\/) ([\w.-]+\.(?:ts|yaml))/.exec(code)?.[1] ??
      `example-${i}${code.includes("vitest'") ? '.test' : ''}.${language}`
    writeFileSync(join(target, name), code)
    return language === 'ts' ? [name] : []
  })
}
