#include "tests/sim/member.h"

#include "common/base/check.h"
#include "common/base/checksum.h"

namespace borealis::sim {

using testing::FileOp;

env::MonotonicTime Member::Clock::Monotonic() const {
  return std::max(member_.world_.Now(), member_.stalled_until_);
}
env::WallTime Member::Clock::Wall() const {
  return member_.world_.time.clock().Wall() + wall_offset;
}

Member::Member(World& world, MemberId id)
    : world_(world),
      id_(id),
      host_(World::HostOf(id)),
      logger_(world.sink, host_),
      clock_(*this),
      store_disk_(world.plan.seed * 7 + id.value(), world.plan.store_flush_one_in) {
  files_.SetFaultHook([this](FileOp op, const std::string&) { return OnFileCall(op); });
}

Member::~Member() {
  if (running()) Die(Death::kKilled);
}

void Member::Start() {
  if (running() || lost_) return;
  ++life_;
  level_max_ = world_.newest_program;
  world_.level.OnStarted(id_, level_max_);
  if (restored_) disk_faulty_ = lost_data();
  auto process = std::make_unique<Process>();
  process_ = std::move(process);
  Protect([this] {
    const Status opened = Open(process_.get());
    if (opened.ok()) {
      CheckRecovered();
      process_->replica->Start();
    } else if (opened.code() == Code::kCorruption && damaged_) {
      lost_ = true;
      ++world_.faults["damage found at start"];
      throw ProcessDied{opened.ToString()};
    } else if (disk_faulty_) {
      throw ProcessDied{opened.ToString()};
    } else {
      world_.findings.Fail("recovery", "member ", id_, " cannot start: ", opened.ToString());
      throw ProcessDied{opened.ToString()};
    }
  });
}

Status Member::Open(Process* p) {
  p->loop = std::make_unique<testing::SimLoop>(world_.time, host_);
  p->loop->SetGuard([this](env::Task& task) { Guard(task); });
  p->network = world_.fabric.MakeNetwork(*p->loop, host_);
  p->random = std::make_unique<env::SeededRandom>(world_.random.U64());
  p->metrics = std::make_unique<obs::Registry>();
  replica::Options options;
  options.id = id_;
  options.cluster = kCluster;
  // Later ones join, and are told by their leader who is there.
  const auto founders = static_cast<uint64_t>(world_.plan.members);
  options.join = id_.value() > founders;
  for (uint64_t i = 1; i <= founders && !options.join; ++i) {
    options.members[MemberId(i)] = World::AddressOf(MemberId(i));
  }
  options.members[id_] = World::AddressOf(id_);
  options.data_dir = "data";
  options.log_only = log_only_;
  options.inflight_appends = world_.plan.inflight_appends;
  options.append_delay = world_.plan.append_delay;
  options.entry_bytes_max = world_.plan.entry_bytes_max;
  options.append_bytes_max = world_.plan.append_bytes_max;
  options.log_segment_bytes = world_.plan.log_segment_bytes;
  options.log_bytes_max = world_.plan.log_bytes_max;
  options.snapshot_bytes_per_second = world_.plan.snapshot_bytes_per_second;
  options.horizon_interval = world_.plan.horizon_interval;
  options.promise_silence_max = world_.plan.promise_silence_max;
  options.window_keys = world_.plan.window_keys;
  options.bucket_bits = 10;
  options.level_max = level_max_;
  ASSIGN_OR_RETURN(p->replica, replica::Replica::Open(std::move(options), MakeEnvironment(p)));
  p->readers = std::make_unique<env::WorkerPool>("reader", 0, 1);
  // So little that many answers end before all was read that was asked for.
  service::ServiceOptions service_options;
  service_options.scan_steps_max = 20;
  service_options.get_bytes_max = 300;
  p->service = std::make_unique<service::Service>(*p->loop, *p->replica, *p->readers, *p->metrics,
                                                  logger_, service_options);
  const auto hello = [this] {
    rpc::Hello hello;
    hello.cluster = kCluster;
    hello.id = id_.value();
    hello.name = host_;
    return hello;
  };
  ASSIGN_OR_RETURN(p->server, rpc::ChannelServer::Start(*p->network, ":5000", hello,
                                                        [p](std::unique_ptr<rpc::Channel> channel) {
                                                          p->service->OnChannel(std::move(channel));
                                                        }));
  return Status::Ok();
}

replica::Environment Member::MakeEnvironment(Process* p) {
  replica::Environment environment;
  environment.loop = p->loop.get();
  environment.network = p->network.get();
  environment.files = &files_;
  environment.open_store = store_disk_.Factory();
  environment.clock = &clock_;
  environment.random = p->random.get();
  environment.metrics = p->metrics.get();
  environment.logger = logger_;
  environment.on_fatal = [this, life = life_](const Status& why) { OnFatal(life, why); };
  environment.on_reopen = [this, life = life_] {
    ++world_.faults["rows fetched again"];
    if (process_->replica->is_leader()) (void)process_->replica->TransferLeadership(MemberId());
    world_.control.RunAfter(std::chrono::milliseconds(100), [this, life] {
      if (life != life_) return;
      StopCleanly();
      Start();
    });
  };
  environment.post_log = [this](env::Task task) { RunLater(DrawSync(), std::move(task)); };
  environment.post_apply = [this](env::Task task) {
    const bool lags = world_.Chance(2);
    const env::Duration delay(static_cast<int64_t>(world_.Uniform(lags ? 300'000 : 1000)));
    RunLater(delay, std::move(task));
  };
  // Their tasks are many, and run one after the other.
  environment.post_background = [this, p](env::Task task) {
    RunInOrder(&p->background_free, std::chrono::milliseconds(50), std::move(task));
  };
  environment.post_io = [this, p](env::Task task) {
    RunInOrder(&p->io_free, std::chrono::milliseconds(1), std::move(task));
  };
  environment.on_decided = [this](const raft::Entry& entry, const apply::Decided& decided) {
    OnDecided(entry, decided);
  };
  return environment;
}

// Stands for another thread of the process: it does not hold up the loop.
void Member::RunLater(env::Duration delay, env::Task task) {
  process_->loop->RunAfter(delay, [this, task = std::move(task)]() mutable {
    background_ = true;
    task();
    background_ = false;
  });
}

void Member::RunInOrder(env::MonotonicTime* free, env::Duration most, env::Task task) {
  const env::Duration takes(
      static_cast<int64_t>(1 + world_.Uniform(static_cast<uint64_t>(most.count()))));
  *free = std::max(*free, world_.Now()) + takes;
  RunLater(*free - world_.Now(), std::move(task));
}

// What it had decided was committed and durable here; only a disk that lies may forget it, and must
// say so where it can tell. Where it cannot, the others must do without what it has forgotten.
void Member::CheckRecovered() {
  const LogIndex last = process_->replica->status().raft.last;
  if (last >= decided_) return;
  if (forgetful_) {
    ++world_.faults["end of a log lost"];
    decided_ = last;
    return;
  }
  world_.findings.Fail("recovery", "member ", id_, " had decided entry ", decided_,
                       " and starts with a log that ends at ", last);
}

void Member::OnDecided(const raft::Entry& entry, const apply::Decided& decided) {
  world_.trace = (world_.trace ^ decided.entry->verdict_hash ^ id_.value()) * 0x9E3779B97F4A7C15ull;
  if (entry.index > decided_.Next()) ++world_.snapshots;
  decided_ = std::max(decided_, entry.index);
  world_.level.OnDecided(id_, entry, decided);
  if (world_.one_log.OnDecided(id_, entry, decided) && world_.findings.ok()) {
    // The membership is Raft's: to the state machine it is an entry without effect.
    const bool data = entry.type == raft::EntryType::kData;
    world_.model.OnEntry(entry.index, data ? entry.payload.view() : ByteView(), decided);
  }
}

env::Duration Member::DrawSync() {
  return env::Duration(
      static_cast<int64_t>(50 + world_.Uniform(static_cast<uint64_t>(sync_max_.count()))));
}

Status Member::OnFileCall(FileOp op) {
  if (dying_) return Status::Ok();
  if (die_at_call_ > 0 && --die_at_call_ == 0) throw ProcessDied{"killed in a call of its disk"};
  // The loop's own thread waits for its disk; the loop goes on after that.
  if (op == FileOp::kSync && !background_ && process_ != nullptr) Stall(DrawSync());
  return Status::Ok();
}

void Member::Stall(env::Duration duration) {
  if (!running() || process_->loop == nullptr) return;
  if (world_.Now() < excused_until_) excused_until_ += duration;  // a second of its own time
  const env::MonotonicTime until = std::max(stalled_until_, world_.Now()) + duration;
  stalled_until_ = until;
  process_->loop->SetPaused(true);
  world_.control.RunAfter(until - world_.Now(), [this, life = life_, until] {
    if (life == life_ && running() && stalled_until_ == until) process_->loop->SetPaused(false);
  });
}

void Member::Guard(env::Task& task) {
  try {
    task();
  } catch (const ProcessDied& died) {
    task = nullptr;  // what it holds goes before what that lives on
    End(died.why);
  }
  if (world_.plan.log_only > 0 && running() && process_->replica != nullptr) {
    world_.copies.OnHoldings(id_, replica().holdings(), world_.one_log.last(), lost_data());
  }
  const bool leads = running() && process_->replica != nullptr && process_->replica->is_leader();
  if (std::exchange(leads_, leads) == leads || !leads || !world_.on_leads) return;
  world_.on_leads(id_);
}

void Member::Protect(const std::function<void()>& call) {
  try {
    call();
  } catch (const ProcessDied& died) {
    End(died.why);
  }
}

// A process that stopped by itself, or was stopped by its disk. What it wrote is in the page cache,
// but for what a failed sync threw away.
void Member::End(const std::string& why) {
  background_ = false;
  logger_.Info("process ended", {{"why", why}});
  Die(world_.Chance(50) ? Death::kKilled : Death::kPowerLost);
}

void Member::Die(Death how) {
  if (!running()) return;
  ++life_;
  dying_ = true;
  if (how == Death::kKilled) {
    files_.Crash({.keep_unsynced_seed = std::nullopt, .process_only = true});
  } else {
    std::optional<uint64_t> keep;
    if (world_.Chance(70)) keep = world_.random.U64();
    files_.Crash({.keep_unsynced_seed = keep});
  }
  store_disk_.Crash();
  world_.fabric.KillHost(host_);
  process_->server.reset();
  process_->service.reset();
  process_->readers.reset();
  process_->replica.reset();
  process_->network.reset();
  process_->loop.reset();
  process_.reset();
  die_at_call_ = 0;
  stalled_until_ = env::MonotonicTime();
  dying_ = false;
}

void Member::Retire() {
  Die(Death::kKilled);
  lost_ = retired_ = true;
}

void Member::Wipe() {
  BOREALIS_CHECK(!running());
  BOREALIS_CHECK(files_.RemoveTree("data").ok());
  store_disk_.Wipe();
  decided_ = LogIndex();
  wiped_ = true;
}

void Member::StopCleanly() {
  if (!running()) return;
  Protect([this] { (void)process_->replica->Stop(); });
  Die(Death::kKilled);
}

void Member::OnFatal(uint64_t life, const Status& why) {
  if (life != life_ || dying_) return;
  // A store whose write has failed stays failed, and its member may meet that much later.
  const bool store_failed = life == store_error_life_ && why.message() == store_error_.message();
  if (!disk_faulty() && !store_failed) {
    world_.findings.Fail("needless_stop", "member ", id_,
                         " stopped though nothing was wrong with it: ", why.ToString());
  }
  if (damaged_ && why.code() == Code::kCorruption) {
    lost_ = true;
    ++world_.faults["damage found in service"];
  }
  throw ProcessDied{why.ToString()};
}

bool Member::disk_faulty() const {
  const bool over = restored_ && world_.Now() >= excused_until_;
  return over ? lost_data() : disk_faulty_;
}

void Member::FailFileCall(FileOp op, uint64_t nth, Status status) {
  disk_faulty_ = true;
  restored_ = false;
  files_.FailNth(op, nth, std::move(status));
}

void Member::FailStore(Status status) {
  disk_faulty_ = true;
  restored_ = false;
  store_error_ = status;
  store_disk_.FailNextWrite(std::move(status));
}

void Member::FillDisk() {
  disk_faulty_ = true;
  restored_ = false;
  files_.SetCapacity(1);
}

std::string Member::LastSegment(const std::vector<std::string>& names) {
  std::string last;
  for (const std::string& name : names) {
    if (name.ends_with(".seg")) last = std::max(last, name);
  }
  return last;
}

// A bit that is known to be durable: not among the last kilobytes, whose damage cannot be told from
// a torn write.
bool Member::FlipBit() {
  constexpr uint64_t kTail = 24 << 10;
  const auto names = files_.ListDir("data/log");
  if (running() || !names.ok()) return false;
  std::vector<std::pair<std::string, uint64_t>> candidates;
  // The end of the last segment is only known while no file was used before (names are in order).
  const bool recycled = world_.plan.log_bytes_max < (64 << 20);
  for (const std::string& name : *names) {
    const std::string path = "data/log/" + name;
    const auto content = files_.ReadFile(path);
    if (!name.ends_with(".seg") || !content.ok()) continue;
    if (recycled && path == "data/log/" + LastSegment(*names)) continue;
    const size_t used = content->find_last_not_of('\0');
    if (used != Bytes::npos && used > kTail) candidates.emplace_back(path, used - kTail);
  }
  if (candidates.empty()) return false;
  const auto& [path, bytes] = candidates[world_.Uniform(candidates.size())];
  files_.FlipBit(path, world_.Uniform(bytes), static_cast<int>(world_.Uniform(8)));
  disk_faulty_ = damaged_ = true;
  return true;
}

void Member::MisdirectWrite() {
  const auto distance = static_cast<int64_t>(uint64_t{512} << world_.Uniform(8));
  const int64_t shift = world_.Chance(50) ? distance : -distance;
  files_.MisdirectNthWrite(1 + world_.Uniform(5), shift);
  disk_faulty_ = damaged_ = forgetful_ = true;
}

void Member::IgnoreSyncs() {
  files_.IgnoreSyncs();
  disk_faulty_ = damaged_ = forgetful_ = true;
}

void Member::Restore() {
  files_.ClearFaults();
  files_.SetFaultHook([this](FileOp op, const std::string&) { return OnFileCall(op); });
  files_.SetCapacity(~uint64_t{0} >> 1);
  store_disk_.FailNextWrite(Status::Ok());
  sync_max_ = kSyncMax;
  die_at_call_ = 0;
  if (!restored_ && !store_error_.ok()) store_error_life_ = life_;
  if (!restored_) excused_until_ = std::max(world_.Now(), stalled_until_) + kAftermath;
  restored_ = true;
}

}  // namespace borealis::sim
