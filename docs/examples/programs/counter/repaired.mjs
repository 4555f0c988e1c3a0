import { callStore, read, serve } from './service.mjs'

serve(async function add() {
  const value = await read()
  const { status } = await callStore('PUT', `/${Number(value) + 1}`, { 'if-match': value })
  if (status === 412) await add()
})
