/** Renders the table of the simulated shell's tools from their records. */
import { readFileSync } from 'node:fs'
import { DATABASE_CLIENTS } from '#machines/container/shell/commands/database-pings'
import type { Tool } from '#machines/container/shell/commands/tool'
import { SHELL_TOOLS } from '#machines/container/shell/commands/tools'
import { replaceSection } from './section.ts'

export const SHELL_TOOLS_PAGE = 'docs/reference/shell.md'

const TOOLS = { ...SHELL_TOOLS, ...DATABASE_CLIENTS }

function renderCells(name: string): string {
  const { options, syntax = '' } = TOOLS[name] as Pick<Tool, 'options' | 'syntax'>
  const list = (takesValue: boolean) =>
    Object.values(options)
      .filter(({ type }) => (type !== 'boolean') === takesValue)
      .map(({ spellings }) => spellings.map((spelling) => `\`${spelling}\``).join('/'))
      .join(', ')
  return `| ${list(false)} | ${list(true)} | ${syntax} |`.replace(/ {2}/g, ' ')
}

/** Tools that support the same things, such as `grep` and `egrep`, share a row. */
function renderRows(): string[] {
  const namesByCells = new Map<string, string[]>()
  for (const name of Object.keys(TOOLS).sort()) {
    const cells = renderCells(name)
    namesByCells.getOrInsert(cells, []).push(`\`${name}\``)
  }
  return [...namesByCells].map(([cells, names]) => `| ${names.join(', ')} ${cells}`)
}

export function renderShellToolsReference(): string {
  const table = [
    '| Tool | Options | Options with a value | Operands and formats |\n|---|---|---|---|',
    ...renderRows(),
    '',
  ].join('\n')
  return replaceSection(readFileSync(SHELL_TOOLS_PAGE, 'utf8'), 'machines/container/shell/commands', table)
}
