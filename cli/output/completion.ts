/**
 * Generates completion scripts from the command definitions. A script holds all its candidates, so completing starts
 * no process. Where no candidate matches, the shell completes file names.
 */
import type { Argument, CommandUnknownOpts, Option } from '@commander-js/extra-typings'
import { quotePosix } from '#base/encoding/shell-words'
import { HELP_TOPIC_NAMES, HELP_TOPICS } from './help.ts'
import { quotePowerShell } from './shell.ts'

interface Candidate {
  readonly word: string
  readonly description: string
}

/**
 * Candidates by `COMMAND:CONTEXT`. The context is `-` while a flag is typed, and otherwise the previous word.
 * In the first word, the command and the previous word are empty. After a group such as `control`, the command is
 * the subcommand.
 */
type CompletionTable = readonly (readonly [key: string, candidates: readonly Candidate[]])[]

const suggestions = new WeakMap<Argument | Option, readonly string[]>()

/** Sets the candidates of an argument or option that accepts other values too, or that is validated elsewhere. */
export function withSuggestions<T extends Argument | Option>(target: T, words: readonly string[]): T {
  suggestions.set(target, words)
  return target
}

function buildCompletionTable(program: CommandUnknownOpts): CompletionTable {
  const help = program.createHelp()
  const toCandidates = (target: Argument | Option | undefined) =>
    ((target && (suggestions.get(target) ?? target.argChoices)) ?? []).map((word) => ({ word, description: '' }))
  const listEntries = (command: CommandUnknownOpts, name: string): CompletionTable => {
    const flags = help
      .visibleOptions(command)
      .flatMap((option) =>
        [option.long, option.short]
          .filter((word) => word !== undefined)
          .map((word) => ({ word, description: option.description, option })),
      )
    const subcommands = help.visibleCommands(command).map((each) => ({
      word: each.name(),
      description: each.description(),
    }))
    return [
      [`${name}:${name}`, [...subcommands, ...toCandidates(command.registeredArguments[0])]],
      [`${name}:-`, flags],
      ...flags.map(({ word, option }) => [`${name}:${word}`, toCandidates(option)] as const),
      // After one value of a variadic option, its values are offered again.
      ...command.options
        .filter(({ variadic }) => variadic)
        .flatMap((option) => toCandidates(option).map(({ word }, _, all) => [`${name}:${word}`, all] as const)),
    ]
  }
  const commands = program.commands.map((each) => ({ word: each.name(), description: each.description() }))
  const topics = HELP_TOPIC_NAMES.map((word) => ({ word, description: HELP_TOPICS[word].summary }))
  const allCommands = program.commands.flatMap((each) => [each, ...each.commands])
  const entries = [
    ['help:help', [...commands, ...topics]] as const,
    ...listEntries(program, ''),
    ...allCommands.flatMap((each) => listEntries(each, each.name())),
  ]
  return entries.filter(([, candidates]) => candidates.length > 0)
}

const toSingleLine = (description: string): string => description.replaceAll(/\s+/g, ' ')

function renderBash(table: CompletionTable, groups: readonly string[]): string {
  const cases = table.map(
    ([key, candidates]) => `    ${key}) words=${quotePosix(candidates.map(({ word }) => word).join(' '))} ;;`,
  )
  return `_orrery() {
  local word=\${COMP_WORDS[COMP_CWORD]} command= context= words=
  if ((COMP_CWORD > 1)); then command=\${COMP_WORDS[1]} context=\${COMP_WORDS[COMP_CWORD - 1]}; fi
  case $command in ${groups.join('|')}) if ((COMP_CWORD > 2)); then command=\${COMP_WORDS[2]}; fi ;; esac
  # Bash splits --flag=value into three words.
  if [[ $word == = ]]; then word=; elif [[ $context == = ]]; then context=\${COMP_WORDS[COMP_CWORD - 2]}; fi
  if [[ $word == -* ]]; then context=-; fi
  case $command:$context in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}
complete -o default -F _orrery orrery`
}

function renderZsh(table: CompletionTable, groups: readonly string[]): string {
  const format = ({ word, description }: Candidate) =>
    quotePosix(description === '' ? word : `${word}:${toSingleLine(description)}`)
  const cases = table.map(([key, candidates]) => `    ${key}) candidates=(${candidates.map(format).join(' ')}) ;;`)
  return `#compdef orrery
_orrery() {
  local subcommand= previous= candidates=()
  if ((CURRENT > 2)); then subcommand=$words[2] previous=$words[CURRENT-1]; fi
  case $subcommand in ${groups.join('|')}) if ((CURRENT > 3)); then subcommand=$words[3]; fi ;; esac
  if compset -P 1 '--*='; then previous=\${IPREFIX%=}; elif [[ $PREFIX == -* ]]; then previous=-; fi
  case $subcommand:$previous in
${cases.join('\n')}
  esac
  (($#candidates)) && _describe orrery candidates || _files
}
if [[ $funcstack[1] == _orrery ]]; then _orrery; else compdef _orrery orrery; fi`
}

function renderFish(table: CompletionTable, groups: readonly string[]): string {
  const quote = (text: string) => `'${text.replaceAll(/['\\]/g, '\\$&')}'`
  const format = ({ word, description }: Candidate) => `${quote(word)} ${quote(toSingleLine(description))}`
  const cases = table.map(
    ([key, candidates]) => `    case ${key}\n      printf "$prefix%s\\t%s\\n" ${candidates.map(format).join(' ')}`,
  )
  return `function __orrery_candidates
  set -l words (commandline -opc)[2..]
  if set -q words[2]; and contains -- $words[1] ${groups.join(' ')}
    set -e words[1]
  end
  set -l prefix (string match -r -- '^--[\\w-]+=' (commandline -ct))
  set -l context $words[-1]
  if set -q prefix[1]
    set context (string trim -r -c = -- $prefix)
  else if string match -q -- '-*' (commandline -ct)
    set context -
  end
  switch "$words[1]:$context"
${cases.join('\n')}
    case '*'
      return 1
  end
end
complete -c orrery -n '__orrery_candidates | string match -q -- (commandline -ct)"*"' -f -a '(__orrery_candidates)'`
}

function renderPowerShell(table: CompletionTable, groups: readonly string[]): string {
  const format = ({ word, description }: Candidate) =>
    `${quotePowerShell(word)} = ${quotePowerShell(toSingleLine(description) || word)}`
  const entries = table.map(([key, candidates]) => `    '${key}' = [ordered]@{ ${candidates.map(format).join('; ')} }`)
  return `Register-ArgumentCompleter -Native -CommandName orrery -ScriptBlock {
  param($word, $ast, $cursor)
  $table = @{
${entries.join('\n')}
  }
  $words = @($ast.CommandElements | Select-Object -Skip 1 | Where-Object { $_.Extent.EndOffset -lt $cursor })
  if ($words.Count -gt 1 -and "$($words[0])" -in ${groups.map(quotePowerShell).join(', ')}) { $words = @($words | Select-Object -Skip 1) }
  $prefix = ''
  $context = $words | Select-Object -Last 1
  if ($word -match '^(--[\\w-]+)=') { $prefix, $context = $Matches[0], $Matches[1] } elseif ($word -like '-*') { $context = '-' }
  $candidates = $table["$($words | Select-Object -First 1):$context"]
  foreach ($name in $candidates.Keys) {
    if (-not "$prefix$name".StartsWith($word)) { continue }
    [System.Management.Automation.CompletionResult]::new("$prefix$name", $name, 'ParameterValue', $candidates[$name])
  }
}`
}

const RENDERERS = { bash: renderBash, zsh: renderZsh, fish: renderFish, powershell: renderPowerShell }

type Shell = keyof typeof RENDERERS

export const SHELLS = Object.keys(RENDERERS) as Shell[]

export function renderCompletionScript(program: CommandUnknownOpts, shell: Shell): string {
  const groups = program.commands.filter(({ commands }) => commands.length > 0).map((group) => group.name())
  return RENDERERS[shell](buildCompletionTable(program), groups)
}
