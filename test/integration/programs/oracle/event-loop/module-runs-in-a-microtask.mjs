import { pathToFileURL } from 'node:url'

process.nextTick(() => console.log('tick'))
Promise.resolve().then(() => console.log('promise'))
console.log('before')
await new Promise((resolve) => setTimeout(resolve, 1))
console.log('after', import.meta.url === pathToFileURL(process.argv[1]).href, typeof window, global === globalThis)
