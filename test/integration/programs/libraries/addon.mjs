// The renderer is a native addon, which works in the thread pool.
import { setTimeout as sleep } from 'node:timers/promises'
import { renderAsync } from '@resvg/resvg-js'

process.on('beforeExit', () => console.log('beforeExit'))
for (const size of [800, 900]) {
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="${size}" height="${size}"><circle r="${size}"/></svg>`
  console.log((await renderAsync(svg, { font: { loadSystemFonts: false } })).width, performance.now())
  await sleep(1000)
}
