/** Which shell an image has under the name `sh`. */
import { isBusyBoxImage } from './commands/command.ts'
import { recordShellSimulationGap, type ShellRunContext } from './process.ts'
import type { ShellDialect } from './syntax.ts'

/** The `sh` of any other image is taken for ash. */
const IMAGE_WITH_DASH = /(?:^|\/)(?:debian|ubuntu)(?:[:@]|$)/

export function selectDialect(name: string, image: string): ShellDialect {
  if (name.endsWith('bash')) return 'bash'
  return name.endsWith('dash') || IMAGE_WITH_DASH.test(image) ? 'dash' : 'ash'
}

/** Records that a script uses `syntax`, on which shells differ, where `sh` may be any of them. */
export function assumeDialect(run: ShellRunContext, dialect: ShellDialect, syntax: string): void {
  if (dialect === 'ash' && !isBusyBoxImage(run.image))
    recordShellSimulationGap(run, 'process-environment', `sh reads ${syntax} as BusyBox does`)
}
