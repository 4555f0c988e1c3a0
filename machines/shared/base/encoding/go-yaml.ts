/**
 * The one place where YAML is parsed. The `yaml` package composes each document, with the syntax and the scalars of Go's
 * parser, which kubectl, Helm and the API server use. Its aliases, merge keys and repeated keys are then resolved.
 */
import {
  CST,
  type Document,
  type DocumentOptions,
  Lexer,
  type LineCounter,
  type ParsedNode,
  type ParseOptions,
  Parser,
  type SchemaOptions,
} from 'yaml'
import { LIMITS } from '#actor-model/options/limits'
import { type AliasUsage, createAliasUsage } from './yaml/aliasing.ts'
import { YamlRefusalError } from './yaml/errors.ts'
import { type RepeatedKey, type YamlDialect, YamlResolver } from './yaml/resolve.ts'
import { GO_SCALAR_TAGS, LARGE_EXPONENT_TAG } from './yaml/scalars.ts'
import {
  applyGoEscapes,
  chooseYamlReading,
  createGoComposer,
  createGoLexer,
  hasGoEscapes,
  normalizeYamlText,
} from './yaml/syntax.ts'

export interface YamlOptions {
  /** Default `kubectl`. */
  readonly dialect?: YamlDialect
  /** Is told where the lines of the text start. */
  readonly lineCounter?: LineCounter
  /** Gives each written node its `srcToken`. */
  readonly keepSourceTokens?: boolean
  /** How deeply maps and lists may nest. Validating and applying them recurse on the caller's stack. Default 256. */
  readonly maxDepth?: number
  /** Lets several texts count towards the same limits. */
  readonly aliasUsage?: AliasUsage
}

/** Unless the document has `errors`, its `contents` have no aliases, and are resolved as the dialect says. */
export interface YamlDocument extends Document.Parsed {
  /** The contents as the text has them, with aliases, merge keys and repeated keys. */
  readonly written: ParsedNode | null
  readonly repeatedKeys: readonly RepeatedKey[]
}

function getLibraryOptions(options: YamlOptions): ParseOptions & DocumentOptions & SchemaOptions {
  const { dialect = 'kubectl', keepSourceTokens = false } = options
  const common = {
    keepSourceTokens,
    // The package's warnings would be printed, and quote the input.
    logLevel: 'error',
    // Go needs no space between a closing quote or bracket and a comment.
    strict: false,
    // The package compares each key with all keys before it.
    uniqueKeys: false,
  } as const
  if (dialect === 'config') return { ...common, customTags: (tags) => [LARGE_EXPONENT_TAG, ...tags] }
  const customTags = dialect === 'kubectl' ? [...GO_SCALAR_TAGS] : []
  return { ...common, schema: 'failsafe', resolveKnownTags: false, customTags }
}

/** Parses YAML, or JSON objects that follow each other. An empty text gives one empty document. */
export function parseYamlDocuments(source: string, options: YamlOptions = {}): [YamlDocument, ...YamlDocument[]] {
  const text = normalizeYamlText(source)
  if (options.lineCounter !== undefined) countLines(text, options.lineCounter)
  const { dialect = 'kubectl', maxDepth = LIMITS.nesting.max, aliasUsage = createAliasUsage() } = options
  const documents = readDocuments(text, options).map((document) =>
    resolveDocument(document, new YamlResolver(dialect, maxDepth, aliasUsage)),
  )
  return documents as [YamlDocument]
}

/** Parses a text that must have only one document. Empty ones, as after a final `---`, do not count. */
export function parseYamlDocument(text: string, options?: YamlOptions): YamlDocument {
  const documents = parseYamlDocuments(text, options)
  const [first = documents[0], second] = documents.filter((document) => !isEmpty(document))
  if (second !== undefined) first.errors.push(new YamlRefusalError('second-document', second.range))
  return first
}

const isEmpty = ({ errors, written }: YamlDocument): boolean =>
  errors.length === 0 && written?.range[0] === written?.range[1]

function countLines(text: string, lineCounter: LineCounter): void {
  lineCounter.addNewLine(0)
  for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) lineCounter.addNewLine(end + 1)
}

function resolveDocument(document: Document.Parsed, resolver: YamlResolver): YamlDocument {
  const written = document.contents
  try {
    if (document.errors.length === 0) document.contents = resolver.resolve(written) as ParsedNode | null
  } catch (error) {
    if (!(error instanceof YamlRefusalError)) throw error
    document.errors.push(error)
  }
  return Object.assign(document, { written, repeatedKeys: resolver.repeatedKeys })
}

function readDocuments(text: string, options: YamlOptions): Document.Parsed[] {
  const isValid = ({ errors }: Document.Parsed): boolean => errors.length === 0
  try {
    const nul = text.indexOf('\0')
    if (nul >= 0) throw new YamlRefusalError('nul-character', [nul])
    const strict = composeDocuments(text, new Lexer(), options)
    if (strict.every(isValid)) return strict
    const tolerant = composeDocuments(text, createGoLexer(), options)
    if (tolerant.every(isValid)) return tolerant
    // After an error, the strict parser may take the rest of a document for another one.
    if (tolerant.length !== strict.length) return strict
    return strict.map((document, i) => chooseYamlReading(text, document, tolerant[i] as Document.Parsed))
  } catch (error) {
    if (!(error instanceof YamlRefusalError)) throw error
    return composeDocuments('', new Lexer(), options).map((empty) => Object.assign(empty, { errors: [error] }))
  }
}

function composeDocuments(text: string, lexer: Lexer, options: YamlOptions): Document.Parsed[] {
  const tokens = parseTokens(text, lexer, options.maxDepth ?? LIMITS.nesting.max)
  const documents = [...createGoComposer(text, getLibraryOptions(options)).compose(tokens, true, text.length)]
  if (hasGoEscapes(text)) for (const document of documents) applyGoEscapes(text, document)
  return documents
}

/**
 * Stops at the first token that fits nowhere, because each further one would be an error too.
 *
 * @throws {YamlRefusalError} At excessive nesting, before the composer recurses into it.
 */
function* parseTokens(text: string, lexer: Lexer, maxDepth: number): Generator<CST.Token> {
  const parser = new Parser()
  const mayBeJsonStream = text.trimStart().startsWith('{')
  for (const lexeme of lexer.lex(text)) {
    if (mayBeJsonStream && lexeme === '{' && hasClosedRoot(parser)) {
      yield* parser.end()
      yield* parser.next(CST.DOCUMENT)
    }
    for (const token of parser.next(lexeme)) {
      yield token
      if (token.type === 'error') return yield* parser.end()
    }
    // Besides the open collections, the stack holds the document and at most one scalar.
    if (parser.stack.length > maxDepth + 2) throw new YamlRefusalError('too-deep', [parser.offset])
  }
  yield* parser.end()
}

/** Whether the current document consists of a bracketed value that has ended. */
function hasClosedRoot({ stack }: Parser): boolean {
  const [document, open] = stack
  // The parser closes such a document at the next blank line.
  if (document === undefined) return true
  if (document.type !== 'document' || stack.length > 2) return false
  const root = open ?? document.value
  return root?.type === 'flow-collection' && root.end.length > 0
}
