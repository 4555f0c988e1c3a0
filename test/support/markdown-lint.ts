/** Lints Markdown with markdownlint, which `npm run tools` installs. */
import { importTool } from '#cli/dev/optional-tools'

/** A node of the syntax tree that markdownlint passes to a rule. */
interface Token {
  readonly type: string
  readonly text: string
  readonly startLine: number
  readonly children: readonly Token[]
}

interface LintError {
  readonly lineNumber: number
  readonly ruleNames: readonly string[]
  readonly ruleDescription: string
  readonly errorDetail: string | null
}

interface Markdownlint {
  lint(options: object): Record<string, readonly LintError[]>
}

/** Every rule that is not named here applies with its defaults. */
const CONFIG = {
  // Lines break at the ends of sentences, and table rows cannot break at all.
  'line-length': false,
  // The spacing inside a table does not change how it is rendered.
  'table-column-style': false,
  // A block without a language quotes output.
  'fenced-code-language': false,
  // Each version in the changelog has the same sections.
  'no-duplicate-heading': { siblings_only: true },
}

const findTokens = (tokens: readonly Token[], type: string): Token[] =>
  tokens.flatMap((token) => (token.type === type ? [token] : findTokens(token.children, type)))

/**
 * A block that lacks its closing fence either runs to the end of its container, or swallows the
 * opening fence of the next block and ends where that block does.
 */
function isUnclosed(block: Token): boolean {
  const [opening, closing] = findTokens(block.children, 'codeFencedFenceSequence')
  if (opening === undefined || closing === undefined) return true
  const lines = findTokens(block.children, 'codeFlowValue')
  return lines.some(({ text }) => text.trimStart().startsWith(opening.text))
}

/** CommonMark allows an unclosed fence, so no built-in rule reports one. */
const CLOSED_FENCES_RULE = {
  names: ['closed-fences'],
  description: 'A fenced code block must be closed',
  tags: ['code'],
  parser: 'micromark',
  function(
    { parsers }: { parsers: { micromark: { tokens: readonly Token[] } } },
    onError: (error: { lineNumber: number }) => void,
  ): void {
    const blocks = findTokens(parsers.micromark.tokens, 'codeFenced')
    for (const block of blocks.filter(isUnclosed)) onError({ lineNumber: block.startLine })
  },
}

/**
 * Returns one line for each problem, in the form `PATH:LINE RULE: DESCRIPTION`.
 *
 * @param pages The text of each page, by its path.
 */
export async function lintMarkdown(pages: Readonly<Record<string, string>>): Promise<string[]> {
  const { lint } = await importTool<Markdownlint>('markdownlint/sync')
  const results = lint({ strings: pages, config: CONFIG, customRules: [CLOSED_FENCES_RULE] })
  return Object.entries(results).flatMap(([path, errors]) =>
    errors.map(({ lineNumber, ruleNames, ruleDescription, errorDetail }) => {
      const detail = errorDetail === null ? '' : ` (${errorDetail})`
      return `${path}:${lineNumber} ${ruleNames.at(-1)}: ${ruleDescription}${detail}`
    }),
  )
}
