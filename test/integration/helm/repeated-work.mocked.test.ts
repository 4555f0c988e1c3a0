/** Counts the work on a chart that has not changed. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import { withTemporaryFolder } from '#cli/common/run-tool'
import { listDefaultCredentials } from '#cli/helm/chart-files'
import { enableHelm } from '#cli/helm/program'
import type { HelmClient } from '#runtime/cluster/helm/client'
import { getHelmProgram } from '#runtime/cluster/helm/program'
import { decodeRelease, type Release, ReleaseStorage, transition } from '#runtime/cluster/helm/storage'
import { listFileCredentials } from '#runtime/inspection/redaction/credential-values'

vi.mock('node:zlib', async (importOriginal) => {
  const zlib = await importOriginal<typeof import('node:zlib')>()
  return { ...zlib, gzipSync: vi.fn(zlib.gzipSync) }
})
vi.mock('#runtime/inspection/redaction/credential-values', { spy: true })

test('a change of status compresses neither the chart nor the manifest again', () => {
  enableHelm()
  const request = vi.fn()
  const storage = new ReleaseStorage({ request } as unknown as HelmClient, getHelmProgram(), 'app', 'default')
  const info = { status: 'deployed', description: '', first_deployed: '', last_deployed: '' } as const
  const release: Release = {
    name: 'app',
    namespace: 'default',
    version: 1,
    chart: { values: 'large' },
    manifest: 'large',
    info,
  }
  storage.update(release)
  vi.mocked(gzipSync).mockClear()
  storage.update(transition(release, 'supersede'))
  expect(vi.mocked(gzipSync).mock.calls).toEqual([[expect.not.stringContaining('large')]])
  expect(decodeRelease(request.mock.lastCall?.[0].body, getHelmProgram())).toEqual(release)
})

test('values.yaml is searched for credentials again only when its text has changed', () => {
  withTemporaryFolder((folder) => {
    const file = join(folder, 'values.yaml')
    for (const password of ['x7Kq92mZp4', 'x7Kq92mZp4', 'b3Tn58wRd1']) {
      writeFileSync(file, `password: ${password}`)
      expect(listDefaultCredentials([file])).toEqual([password])
    }
  })
  expect(listFileCredentials).toHaveBeenCalledTimes(2)
})
