// jobs.js JOBS work|check WORKER: an application of pg-boss. libpq's variables name the database.
// Each worker sends a third of the jobs, and works until all are done.
const assert = require('node:assert')
const { setTimeout: sleep } = require('node:timers/promises')
const PgBoss = require('pg-boss')

const [jobs, step, worker] = [Number(process.argv[2]), process.argv[3], Number(process.argv[4])]
const boss = new PgBoss({ database: process.env.PGDATABASE, max: 4 })
const query = (text, values) => boss.getDb().executeSql(text, values)
const count = async (from) => Number((await query(`SELECT count(*) FROM ${from}`)).rows[0].count)

function die (error) {
  console.error(error)
  process.exit(1)
}

async function until (from, wanted) {
  while (await count(from) !== wanted) await sleep(200)
}

// Every tenth job fails once.
async function handle (batch) {
  for (const { id, data, retryCount } of batch) {
    if (data.job % 10 === 0 && retryCount === 0) {
      await boss.fail('work', id, { reason: 'this job fails once' })
    } else {
      await query('INSERT INTO runs VALUES ($1, $2)', [data.job, worker])
      await boss.complete('work', id, { worker })
    }
  }
}

async function work () {
  await boss.createQueue('work', { retryLimit: 2 })
  await query('INSERT INTO workers VALUES ($1)', [worker])
  await until('workers', 3)
  const own = Array.from({ length: jobs }, (_, job) => job).filter(job => job % 3 === worker)
  await boss.insert(own.filter(job => job % 2).map(job => ({ name: 'work', data: { job } })))
  for (const job of own.filter(job => job % 2 === 0)) {
    assert(await boss.send('work', { job }, { priority: job % 5 }))
  }
  while (await count("pgboss.job WHERE name = 'work' AND state = 'completed'") < jobs) {
    const batch = await boss.fetch('work', { batchSize: 3, includeMetadata: true })
    await (batch.length ? handle(batch) : sleep(100))
  }
}

async function checkDeadLetters () {
  await boss.createQueue('dead')
  await boss.createQueue('fragile', { retryLimit: 0, deadLetter: 'dead' })
  await boss.subscribe('event', 'fragile')
  await boss.publish('event', { doomed: true })
  await boss.work('fragile', { pollingIntervalSeconds: 0.5 }, async () => { throw new Error('fails') })
  const letters = await new Promise(resolve => boss.work('dead', { pollingIntervalSeconds: 0.5 }, async batch => resolve(batch)))
  assert.deepStrictEqual(letters.map(job => job.data), [{ doomed: true }])
  await until("pgboss.job WHERE name = 'dead' AND state = 'completed'", 1)
}

async function checkPolicies () {
  await boss.createQueue('short', { policy: 'short' })
  const id = await boss.send('short')
  assert.strictEqual(await boss.send('short'), null)
  await boss.cancel('short', id)
  assert.strictEqual((await boss.getJobById('short', id)).state, 'cancelled')
  await boss.resume('short', id)
  assert.strictEqual(await boss.getQueueSize('short'), 1)
  await boss.schedule('short', '0 3 * * *')
  assert.strictEqual((await boss.getSchedules()).length, 1)
  await boss.purgeQueue('short')
  await boss.deleteQueue('short')
  assert.strictEqual(await boss.getQueue('short'), null)
}

async function check () {
  assert.strictEqual(await count("pgboss.job WHERE name = 'work' AND retry_count = 1"), Math.ceil(jobs / 10))
  assert.strictEqual((await boss.countStates()).queues.work.completed, jobs)
  await checkDeadLetters()
  await checkPolicies()
  await query("UPDATE pgboss.job SET completed_on = completed_on - interval '1 day' WHERE name = 'work'")
  await boss.maintain()
  assert.strictEqual(await count("pgboss.archive WHERE name = 'work'"), jobs)
  await boss.clearStorage()
  assert.strictEqual(await count("pgboss.job WHERE name = 'dead'"), 0)
}

boss.on('error', die)
boss.start().then({ work, check }[step]).then(() => boss.stop({ wait: true })).then(() => process.exit(0), die)
