let count = 0
const timer = setTimeout(() => {
  console.log('fired', ++count)
  if (count < 3) setImmediate(() => timer.refresh())
}, 2)
const cleared = setTimeout(console.log, 1, 'cleared')
clearTimeout(cleared)
cleared.refresh()
