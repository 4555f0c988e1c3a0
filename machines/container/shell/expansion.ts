/** Word expansion: parameters, arithmetic, command substitution, field splitting and pathnames. */
import { evaluateArithmetic } from './arithmetic.ts'
import { FatalShellError } from './errors.ts'
import { joinSegments, splitFields, type WordSegment } from './fields.ts'
import { compileGlob, escapeGlob, expandPathname, findGlobEnds, hasWildcard } from './glob.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'
import { requireAscii } from './locale.ts'
import type { Mutable, ShellProcess, ShellRunContext, SubstitutionResult } from './process.ts'
import type { ShellParameter, ShellParameterOperation, ShellScript, ShellWord, ShellWordPart } from './syntax.ts'
import { checkUnsetVariable, getVariable, readParameter, rejectImageVariable, setVariable } from './variables.ts'

/**
 * Thrown at a `$(…)` that has not run yet. The interpreter runs it, and expands the command again from the start. This is
 * no `Error`, because a stack trace would cost more than the command.
 */
export class PendingSubstitution {
  readonly script: ShellScript

  constructor(script: ShellScript) {
    this.script = script
  }
}

type Operation<Kind> = Extract<ShellParameterOperation, { is: Kind }>

/** Visiting one part of a word takes about as long as copying this many characters. */
const WORD_PART_COST = 16

const toPattern = (segments: readonly WordSegment[], escape = escapeGlob): string =>
  segments.map(({ kind, text }) => (kind === 'quoted' ? escape(text) : text)).join('')
const isQuotedList = (part: ShellWordPart): boolean => part.is === 'variable' && part.name === '@' && part.quoted

const toSegment = (text: string, quoted: boolean): WordSegment => ({ kind: quoted ? 'quoted' : 'expanded', text })

/** Expands the words of one command in order. */
export class ShellWordExpander {
  /** The first pattern that may match files which the simulator lacks. */
  incompleteGlob: string | undefined
  /** The exit code of the last `$(…)`. */
  substitutionStatus = 0
  private nextOutput = 0
  private length = 0
  private partCount = 0
  private readonly run: ShellRunContext
  private readonly process: Mutable<ShellProcess>
  private readonly outputs: readonly SubstitutionResult[]

  /** @param outputs The output of each command substitution that has run. */
  constructor(run: ShellRunContext, process: Mutable<ShellProcess>, outputs: readonly SubstitutionResult[]) {
    this.run = run
    this.process = process
    this.outputs = outputs
  }

  /** Expands a word without field splitting, as for assignments. */
  expandToString(word: ShellWord): string {
    return joinSegments(this.expand(word))
  }

  /** Expands the target of a redirection, which only Bash splits and matches against files. */
  expandToFileName(word: ShellWord): string {
    if (this.process.dialect !== 'bash') return this.expandToString(word)
    const [name = '', other] = this.expandToFields(word)
    if (other !== undefined) throw new UnsupportedScriptError('an ambiguous redirection')
    return name
  }

  /** Expands a pattern, and escapes the special characters that were quoted. */
  expandToPattern(word: ShellWord, escape = escapeGlob): string {
    return toPattern(this.expand(word), escape)
  }

  /** Expands a word into zero or more arguments. */
  expandToFields(word: ShellWord): readonly string[] {
    const expanded = this.expand(word)
    const joinsEmptyList =
      word.length > 1 &&
      word.every(({ is }) => is !== 'text') &&
      this.process.parameters.length === 1 &&
      word.some(isQuotedList)
    // Shells disagree on whether such a word is an empty field or none.
    if (joinsEmptyList && joinSegments(expanded) === '')
      throw new UnsupportedScriptError('an empty "$@" beside another empty expansion')
    const fields = splitFields(expanded, getVariable(this.process, 'IFS'))
    return fields.flatMap(({ segments }) => this.matchFiles(segments))
  }

  /** @throws {UnsupportedScriptError} When the fields depend on files that the simulator lacks. */
  rejectIncompleteGlob(): void {
    if (this.incompleteGlob !== undefined)
      throw new UnsupportedScriptError(`the files that match ${this.incompleteGlob} are unknown`)
  }

  private matchFiles(segments: readonly WordSegment[]): readonly string[] {
    const { directory, options, dialect } = this.process
    const text = joinSegments(segments)
    if (!/[*?[]/.test(text) || options.includes('noglob')) return [text]
    const glob = toPattern(segments)
    if (!hasWildcard(glob)) return [text]
    const { paths, isIncomplete } = expandPathname(this.run, directory, glob)
    // Words such as `[INFO]`, `ready?`, URLs, JSON and JSONPath are patterns too, but no image has such files.
    const isMeantAsPattern = /\*|^\.*\//.test(text) && !/[:={]/.test(text)
    if (isIncomplete && isMeantAsPattern) this.incompleteGlob ??= text
    const matches = dialect === 'bash' ? paths.filter((path) => !/(?:^|\/)\.\.?$/.test(path)) : paths
    return matches.length > 0 ? matches : [text]
  }

  private expand(word: ShellWord): readonly WordSegment[] {
    return word.flatMap((part) => {
      const segments = this.expandPart(part)
      const length = segments.reduce((sum, { text }) => sum + text.length, 0)
      this.length += length + 1
      checkShellLimit('characters in a command', this.length)
      // The budget counts whole steps, so parts are paid for eight at a time.
      const partCost = ++this.partCount % 8 === 0 ? 8 * WORD_PART_COST : 0
      consumeShellStepBudgetForText(this.run, length + partCost)
      return segments
    })
  }

  private expandPart(part: ShellWordPart): readonly WordSegment[] {
    switch (part.is) {
      case 'text':
        return [{ kind: part.quoted ? 'quoted' : 'literal', text: part.text }]
      case 'output': {
        const output = this.outputs[this.nextOutput++]
        if (output === undefined) throw new PendingSubstitution(part.of)
        this.substitutionStatus = output.status
        if (this.process.dialect === 'bash') this.process.status = output.status
        return [toSegment(output.text.replaceAll('\0', '').replace(/(?<!\n)\n+$/, ''), part.quoted)]
      }
      case 'arithmetic':
        return [toSegment(String(this.calculate(part.expression)), part.quoted)]
      case 'variable':
        return this.expandParameter(part)
      case 'value':
        return [toSegment(this.expandToString(part.word), true)]
      case 'unsupported':
        throw new UnsupportedScriptError(part.detail)
    }
  }

  private calculate(word: ShellWord): bigint {
    return evaluateArithmetic(this.run, this.process, this.expandToString(word))
  }

  private expandParameter(part: ShellParameter): readonly WordSegment[] {
    const { run, process } = this
    const { name, operation, quoted } = part
    const value = readParameter(process, name)
    if (part.isIndirect) {
      if (value === undefined || !/^\w+$/.test(value)) throw new UnsupportedScriptError(`\${!${name}} without a name`)
      return this.expandParameter({ ...part, name: value, isIndirect: false })
    }
    if (operation?.is === 'default') return this.expandDefault(part, operation, value)
    if (value === undefined) checkUnsetVariable(run, process, name)
    const isList = name === '@' || name === '*'
    if (operation !== undefined) {
      if (isList) throw new UnsupportedScriptError(`this expansion of $${name}`)
      return [toSegment(this.transform(value ?? '', operation), quoted)]
    }
    if (!isList || (name === '*' && quoted)) return [toSegment(value ?? '', quoted)]
    const ifs = name === '@' && process.dialect === 'bash' ? undefined : getVariable(process, 'IFS')
    const boundary: WordSegment = { kind: 'boundary', text: ifs?.slice(0, 1) ?? ' ' }
    return process.parameters
      .slice(1)
      .flatMap((parameter) => [boundary, toSegment(parameter, quoted)])
      .slice(1)
  }

  private expandDefault(
    { name, quoted }: ShellParameter,
    { operator, word }: Operation<'default'>,
    value: string | undefined,
  ): readonly WordSegment[] {
    const { dialect, parameters } = this.process
    const isEmptyList = dialect === 'bash' && /[@*]/.test(name) && parameters.length === 1
    const isMissing = value === undefined || isEmptyList || (value === '' && operator.startsWith(':'))
    const empty = toSegment('', quoted)
    if (operator.endsWith(isMissing ? '-' : '+')) {
      const isKept = ({ kind }: WordSegment): boolean => kind === 'quoted' || kind === 'boundary'
      return [empty, ...this.expand(word).map((each) => (isKept(each) ? each : toSegment(each.text, quoted)))]
    }
    if (isMissing && operator.endsWith('+')) return [empty]
    if (isMissing && operator.endsWith('?')) {
      if (value === undefined) rejectImageVariable(this.run, name)
      const reason = operator === '?' ? 'parameter not set' : 'parameter not set or null'
      throw new FatalShellError(`${name}: ${this.expandToString(word) || reason}`)
    }
    if (isMissing) setVariable(this.process, name, this.expandToString(word))
    return this.expandParameter({ is: 'variable', name, quoted })
  }

  private transform(value: string, operation: Exclude<ShellParameterOperation, { is: 'default' }>): string {
    consumeShellStepBudgetForText(this.run, value.length)
    if (operation.is === 'remove') return this.remove([...value], operation)
    if (operation.is === 'replace') return this.replace([...value], operation)
    requireAscii(value, `the ${operation.is} of`)
    if (operation.is === 'length') return String(value.length)
    if (operation.is === 'slice') return this.slice(value, operation)
    const changed = operation.operator.startsWith('^') ? value.toUpperCase() : value.toLowerCase()
    return operation.operator.length === 2 ? changed : changed.slice(0, 1) + value.slice(1)
  }

  private slice(value: string, operation: Operation<'slice'>): string {
    const offset = Number(this.calculate(operation.offset))
    const length = operation.length && Number(this.calculate(operation.length))
    if (length !== undefined && -length > value.slice(offset).length)
      throw new UnsupportedScriptError('a substring that ends before it starts')
    return offset < -value.length ? '' : value.slice(offset).slice(0, length)
  }

  private remove(characters: readonly string[], { operator, pattern }: Operation<'remove'>): string {
    // A suffix is a prefix of the reversed text.
    const orient = <T>(items: readonly T[]): readonly T[] => (operator.startsWith('%') ? items.toReversed() : items)
    const ends = findGlobEnds(this.run, orient(compileGlob(this.expandToPattern(pattern))), orient(characters))
    const end = ends.at(operator.length === 2 ? -1 : 0)
    return orient(orient(characters).slice(end)).join('')
  }

  private replace(characters: readonly string[], { operator, pattern, word }: Operation<'replace'>): string {
    const tokens = compileGlob(this.expandToPattern(pattern))
    const segments = this.expand(word)
    // Since version 5.2, Bash replaces an unquoted `&` with the match.
    if (this.process.dialect === 'bash' && toPattern(segments, () => '').includes('&'))
      throw new UnsupportedScriptError('& in a replacement')
    const replacement = joinSegments(segments)
    consumeShellStepBudgetForText(this.run, characters.length * WORD_PART_COST)
    let result = ''
    for (let at = 0; at <= characters.length;) {
      const end = findGlobEnds(this.run, tokens, characters, at).at(-1) ?? -1
      if (characters.length === 0 && tokens.length > 0 && end === 0) return replacement
      let isMatch = end > at
      if (operator === '/#') isMatch = at === 0 && end >= 0
      if (operator === '/%') isMatch = end === characters.length
      if (isMatch && operator !== '//') return result + replacement + characters.slice(end).join('')
      result += isMatch ? replacement : (characters[at] ?? '')
      checkShellLimit('characters in a command', result.length)
      at = isMatch ? end : at + 1
    }
    return result
  }
}
