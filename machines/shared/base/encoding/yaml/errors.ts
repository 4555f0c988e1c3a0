/** Describes errors in YAML without quoting the input, which may hold a Secret whose values no redactor has seen. */
import { type ErrorCode, YAMLParseError } from 'yaml'
import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'

export const TOO_DEEP_MESSAGE = describeExceededLimit(LIMITS.nesting, 'Flatten the maps and lists.')

const MESSAGES_BY_REASON = {
  'unknown-anchor': 'the alias has no anchor earlier in this document; quote text that starts with *',
  'circular-alias': 'the value of this alias contains itself',
  'excessive-aliasing':
    'aliases repeat too much of this document, and kubectl refuses it too. Use fewer aliases. See docs/reference/limits.md.',
  'aliased-values': describeExceededLimit(LIMITS.aliasedValues, 'Use fewer aliases.'),
  'aliased-size': describeExceededLimit(LIMITS.aliasedSize, 'Use fewer aliases.'),
  'too-deep': TOO_DEEP_MESSAGE,
  'collection-key': 'a map or a list cannot be a key; render the template first, or quote text that starts with {{',
  'null-key': 'a key cannot be null; put it in quotes',
  'repeated-key': 'the key is repeated in this map; remove one of them',
  'bad-merge': 'the merge key << needs a map, or a list of maps',
  'not-finite': 'JSON has no infinity or NaN; put the value in quotes',
  'nul-character':
    'the text has a NUL character, so it is binary, or UTF-16 without a byte order mark; save it as UTF-8',
  'second-document': 'a second document starts here, but only one is read; remove it',
} as const

export type YamlRefusalReason = keyof typeof MESSAGES_BY_REASON

/** An error that the `yaml` package does not find itself. */
export class YamlRefusalError extends YAMLParseError {
  // The package's types allow only its own names among the errors of a document.
  override readonly name = 'YamlRefusalError' as YAMLParseError['name']
  readonly reason: YamlRefusalReason

  constructor(reason: YamlRefusalReason, [start = 0, end = start]: readonly number[] = []) {
    super([start, end], 'IMPOSSIBLE', MESSAGES_BY_REASON[reason])
    this.reason = reason
  }
}

/** Replacements for the messages in which the `yaml` package quotes its input. */
const MESSAGES_BY_CODE: Partial<Record<ErrorCode, string>> = {
  BAD_DIRECTIVE: 'Invalid directive; quote text that starts with %',
  BAD_DQ_ESCAPE: 'Invalid escape sequence; double the backslash, or use single quotes',
  TAG_RESOLVE_FAILED: 'Invalid tag; quote text that starts with !',
  UNEXPECTED_TOKEN: 'Unexpected text; check the indentation, brackets and quotes',
}

/** Text that was copied from a web page has these in its indentation, or after a colon or a dash. */
const NO_BREAK_SPACE = /^[ -]*\u00a0|^[^"'#]*:\u00a0/

/** @param text What was parsed. */
export function describeYamlError({ code, message, pos: [offset] }: YAMLParseError, text: string): string {
  const [line = ''] = text.slice(text.lastIndexOf('\n', offset) + 1).split('\n', 1)
  if (NO_BREAK_SPACE.test(line)) return 'the line has a no-break space (U+00A0); replace it with an ordinary space'
  return MESSAGES_BY_CODE[code] ?? message
}
