// Follows a feed of revoked tokens. A new process reads it from the start.
import { get } from 'node:http'
import { repeat, serve } from './http.mjs'
import { onLines } from './lines.mjs'

const revoked = []

serve(() => ({ body: JSON.stringify(revoked) }))

repeat(
  1_000,
  () =>
    new Promise((resolve, reject) => {
      // The bug: a reconnection subscribes from now, and skips what happened in between.
      const headers = process.env.REPAIRED || revoked.length === 0 ? { 'x-from': revoked.length } : {}
      const request = get('http://feed', { headers, agent: false }, (response) => {
        if (response.statusCode !== 200) return stop()
        response.on('error', stop).on('close', stop)
        onLines(response, (token) => {
          if (isStopped) return
          watchdog.refresh()
          if (token !== '') revoked.push(token)
        })
      }).on('error', stop)
      const watchdog = setTimeout(stop, 6_000)
      let isStopped = false
      function stop(error) {
        isStopped = true
        clearTimeout(watchdog)
        request.destroy()
        error ? reject(error) : resolve()
      }
    }),
)
