/** Finds the tools for the site and the Markdown and Mermaid checks, which only `npm run tools` installs. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PACKAGE_ROOT } from '../common/package-root.ts'

export const TOOL_MODULES = join(PACKAGE_ROOT, '.ci/tools/node_modules')

/** npm writes this file at the end of an installation. */
export const areToolsInstalled = (): boolean => existsSync(join(TOOL_MODULES, '.package-lock.json'))

/** Imports an optional tool. The caller declares its type, because the project must type-check without the tools. */
export function importTool<Module>(name: string): Promise<Module> {
  const file = createRequire(join(TOOL_MODULES, '../package.json')).resolve(name)
  return import(/* @vite-ignore */ pathToFileURL(file).href)
}
