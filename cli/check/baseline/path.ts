/** Gives each config file a baseline of its own. */

import { existsSync } from 'node:fs'
import { basename, dirname, join, parse } from 'node:path'
import { toRelativePath } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { CONFIG_EXTENSIONS } from '../../input/config.ts'
import { quoteForShell } from '../../output/shell.ts'

const DEFAULT_BASELINE = 'orrery.baseline.yaml'

/**
 * Returns `NAME.baseline.yaml` for the config file `NAME.yaml`, and `orrery.baseline.yaml` for `orrery.config.yaml`.
 *
 * @throws {InvalidInputError} When the baseline would be that of another config file, or seems to have the wrong name.
 */
export function getBaselinePath(configFile: string): string {
  const beside = (name: string): string => toRelativePath(join(dirname(configFile), name))
  const hasConfig = (name: string): boolean => CONFIG_EXTENSIONS.some((each) => existsSync(beside(`${name}.${each}`)))
  const { name } = parse(configFile)
  const defaultPath = beside(DEFAULT_BASELINE)
  if (name === 'orrery.config') return defaultPath
  const path = beside(`${name}.baseline.yaml`)
  if (path === defaultPath && hasConfig('orrery.config'))
    throw new InvalidInputError(
      `${configFile} would share ${path} with the orrery.config file beside it. Give ${basename(configFile)} another name.`,
    )
  // Without its baseline, the check would let every new warning and longer outage pass.
  const hasOrphan = existsSync(defaultPath) && !hasConfig('orrery.config') && !hasConfig('orrery')
  if (hasOrphan && !existsSync(path))
    throw new InvalidInputError(
      `${path}, the baseline of ${configFile}, is missing, and ${defaultPath} belongs to no config file. To keep what it accepts, run: git mv ${quoteForShell(defaultPath)} ${quoteForShell(path)}`,
    )
  return path
}
