// Publishes the draft under a lock, whose value is the time at which it was taken.
import { call, repeat } from './http.mjs'

const LOCK = 'http://store/lock'

repeat(5_000, async () => {
  const lock = await call('GET', LOCK)
  // The bug: the lock never expires, although its holder may be unable to release it.
  const hasExpired = process.env.REPAIRED && Date.now() > Number(lock.body) + 30_000
  if (lock.body !== '' && !hasExpired) return
  const taken = await call('PUT', LOCK, String(Date.now()), { 'if-match': lock.etag })
  if (!taken.ok) return
  try {
    const draft = await call('GET', 'http://store/draft')
    await call('PUT', 'http://store/page', draft.body)
  } finally {
    await call('PUT', LOCK, '', { 'if-match': taken.etag })
  }
})
