import { callStore, read, serve } from './service.mjs'

serve(async () => {
  const value = await read()
  await callStore('PUT', `/${Number(value) + 1}`)
})
