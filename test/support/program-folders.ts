/** The temporary packages of programs. A program reads its files as it runs, so they stay until the test file ends. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const folders: string[] = []

export function createProgramFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-program-'))
  folders.push(folder)
  return folder
}

export function removeProgramFolders(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true })
}
