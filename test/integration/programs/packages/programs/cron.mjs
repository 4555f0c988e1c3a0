import { CronJob, sendAt } from 'cron'

console.log(sendAt('30 4 * * MON').toFormat('cccc HH:mm ZZ'))
const job = CronJob.from({
  cronTime: '* * * * * *',
  timeZone: 'Asia/Tokyo',
  onTick: () => job.stop(),
  onComplete: () => console.log('completed'),
  start: true,
})
