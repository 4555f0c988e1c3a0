/** Follows the edits of a test file: shows why the file cannot be loaded, and reloads a page that is out of date. */
import { useEffect, useState } from 'preact/hooks'
import type { LoadStatus } from '../protocol.ts'
import { requestFromServer } from './sources.ts'

const POLL_INTERVAL_MS = 400

export function ReloadBanner({ pageVersion }: { pageVersion: number }) {
  const [error, setError] = useState<string>()
  useEffect(() => {
    const follow = async () => {
      for (;;) {
        const status = (await (await requestFromServer('/status')).json()) as LoadStatus
        if (status.pageVersion !== pageVersion) return location.reload()
        if (!status.isLoading) setError(status.error)
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS))
      }
    }
    // Once orrery has stopped, there are no more edits to follow, and the page still works as a report.
    follow().catch(() => undefined)
  }, [])
  if (error === undefined) return null
  return (
    <pre class="banner" role="alert" tabIndex={0}>
      <b>The test cannot be loaded. This page shows its previous version until you save a correction.</b>
      {`\n${error}`}
    </pre>
  )
}
