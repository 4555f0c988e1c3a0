let isDone = false
const spin = () => (isDone ? console.log('time has passed') : setImmediate(spin))
setTimeout(() => (isDone = true), 30)
spin()
