/** Handles tests that depend on optional external tools, or on a POSIX system. */
import { statSync, symlinkSync } from 'node:fs'
import { expect, type TestContext, TestRunner } from 'vitest'
import { areToolsInstalled } from '#cli/dev/optional-tools'

/**
 * Skips the test if a tool is missing.
 *
 * @throws {Error} Instead of skipping, when `ORRERY_REQUIRE_TOOLS` is set, as it is by `.ci/run`.
 */
export function skipUnlessInstalled({ skip }: TestContext, toolName: string, isInstalled: boolean): void {
  if (isInstalled) return
  if (process.env['ORRERY_REQUIRE_TOOLS'])
    throw new Error(`${toolName} is missing, and ORRERY_REQUIRE_TOOLS forbids skipping its tests`)
  skip(`${toolName} is missing`)
}

/** Skips a test that needs the tools for the site, Mermaid or releases, unless they are installed. */
export const skipWithoutTools = (context: TestContext): void =>
  skipUnlessInstalled(context, 'The package that `npm run tools` installs', areToolsInstalled())

/** On Windows, skips the rest of the running test. */
export function skipOnWindows(feature: string): void {
  if (process.platform === 'win32') TestRunner.getCurrentTest()?.context.skip(`Windows lacks ${feature}`)
}

export function createSymbolicLink(target: string, path: string): void {
  skipOnWindows('unprivileged symbolic links')
  symlinkSync(target, path)
}

export function expectFileMode(file: string, mode: number): void {
  skipOnWindows('file modes')
  expect(statSync(file).mode & 0o777).toBe(mode)
}
