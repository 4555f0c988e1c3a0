setTimeout(() => {
  setImmediate(() => {
    console.log('first')
    clearImmediate(cancelled)
    setImmediate(() => console.log('next turn'))
    process.nextTick(() => console.log('tick between immediates'))
  })
  const cancelled = setImmediate(() => console.log('cancelled'))
  setImmediate(console.log, 'second')
}, 1)
