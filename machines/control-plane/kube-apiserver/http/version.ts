/** Serves /version (`version.Info` in k8s.io/apimachinery), which is always pretty-printed. */

import type { ApiProfile } from '#api/schema/schema'
import { isEnabled } from '#api/versions/features'
import { getGitVersion } from '#api/versions/releases'
import { encodeHttpResponse } from './response/index.ts'
import type { HttpResponse } from './types.ts'

export function serveVersionInfo(path: string, { features }: ApiProfile): HttpResponse | undefined {
  if (path !== '/version' && path !== '/version/') return undefined
  const [major, minor] = features.release.split('.')
  const compatibility = {
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
  }
  const info = {
    major,
    minor,
    ...(isEnabled(features, 'CompatibilityVersionInfo') ? compatibility : {}),
    gitVersion: getGitVersion(features.release),
    gitCommit: '9894294ef13a5b32803e3ca2c0d620a088cc84d1',
    gitTreeState: 'clean',
    buildDate: '2025-05-15T09:05:40Z',
    goVersion: 'go1.23.8',
    compiler: 'gc',
    platform: 'linux/amd64',
  }
  return { ...encodeHttpResponse(200, info), body: JSON.stringify(info, undefined, 2) }
}
