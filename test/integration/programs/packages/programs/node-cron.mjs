import cron from 'node-cron'

let runs = 0
const task = cron.schedule(
  '* * * * * *',
  () => {
    console.log('run', ++runs)
    if (runs === 2) task.destroy()
  },
  { timezone: 'Europe/Berlin' },
)
