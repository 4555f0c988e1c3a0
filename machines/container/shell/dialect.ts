/** Which shell and which tools an image has. */
import { findImageFacts } from '../images/lookup.ts'
import { recordShellSimulationGap, type ShellProcess, type ShellRunContext, writeToShellOutputSink } from './process.ts'
import type { ShellDialect } from './syntax.ts'

export const isBusyBoxImage = (image: string): boolean => findImageFacts(image).shell === 'ash'

/** An `sh` that the catalogue does not know is taken for ash. */
export function selectDialect(name: string, image: string): ShellDialect {
  if (name.endsWith('bash')) return 'bash'
  return name.endsWith('dash') ? 'dash' : (findImageFacts(image).shell ?? 'ash')
}

/** Whether the shell is only taken for ash. */
export const isUnknownShell = (run: ShellRunContext, dialect: ShellDialect): boolean =>
  dialect === 'ash' && !isBusyBoxImage(run.image)

/** Records that a script uses `syntax`, on which shells differ, where `sh` may be any of them. */
export function assumeDialect(run: ShellRunContext, dialect: ShellDialect, syntax: string): void {
  if (isUnknownShell(run, dialect)) recordShellSimulationGap(run, 'tool-variant', `sh reads ${syntax} as BusyBox does`)
}

/** Records that a program reads the variables `names`, if the image's real shell may have dropped one of them. */
export function assumeExports(run: ShellRunContext, process: ShellProcess, names: readonly string[]): void {
  const name = process.assumedExports?.find((assumed) => names.includes(assumed))
  if (name !== undefined) recordShellSimulationGap(run, 'tool-variant', `sh passes on ${name} as BusyBox does`)
}

/** Whether a base image, in which nothing has been installed, lacks a tool that the shell simulates. */
export function lacksTool({ image, hasOtherPrograms }: ShellRunContext, tool: string): boolean {
  return !hasOtherPrograms && findImageFacts(image).missingTools?.includes(tool) === true
}

/** Most tags of these servers lack the tool, but some have it, and a script may have installed it. */
export function assumeToolExists(run: ShellRunContext, tool: string): void {
  if (findImageFacts(run.image).doubtfulTools.includes(tool))
    recordShellSimulationGap(run, 'tool-variant', `${run.image} has ${tool}`)
}

/** Writes `<program>: <text>` to stderr. The text and the exit code are BusyBox's, which is reported in other images. */
export function writeShellError(run: ShellRunContext, process: ShellProcess, program: string, text: string): void {
  // The kubelet only asks whether a probe or a hook has failed, and there is only one curl.
  const goesToKubelet = process.isExec && !process.isUserCommand && process.err.to !== 'pipe'
  if (!isBusyBoxImage(run.image) && !goesToKubelet && !program.endsWith('curl'))
    recordShellSimulationGap(run, 'tool-variant', `${program} fails with the text and exit code of BusyBox`)
  writeToShellOutputSink(run, process.err, `${program}: ${text}\n`)
}
