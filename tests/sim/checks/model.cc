#include "tests/sim/checks/model.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/wire/log_entry.h"

namespace borealis::sim {

using wire::VerdictKind;

void Model::OnEntry(LogIndex index, ByteView payload, const apply::Decided& decided) {
  index_ = index;
  if (!payload.empty()) {
    const auto view = wire::ParseEntry(payload);
    if (!view.ok()) return findings_.Fail("model", "entry ", index, " cannot be parsed");
    if (view->type == wire::EntryType::kCommit) {
      const auto requests = wire::ParseCommitBody(view->body);
      if (!requests.ok() || requests->size() != decided.verdicts.size()) {
        return findings_.Fail("verdicts", "entry ", index, " has ", decided.verdicts.size(),
                              " verdicts");
      }
      for (size_t i = 0; i < requests->size(); ++i) OnRequest((*requests)[i], decided.verdicts[i]);
    } else if (view->type == wire::EntryType::kResolve) {
      const auto txn = wire::DecodeResolve(view->body);
      if (txn.ok()) OnResolve(*txn, decided.verdicts.at(0));
    } else if (view->type == wire::EntryType::kIncarnation) {
      OnIncarnation(view->body, decided);
    } else if (view->type == wire::EntryType::kLimits) {
      const auto limits = wire::DecodeLimits(view->body);
      if (!limits.ok()) return findings_.Fail("model", "a limits entry cannot be parsed");
      for (const auto& [id, value] : limits->limits) {
        if (id == wire::LimitId::kWindowKeys) certifier_.SetWindowKeys(value);
      }
    } else if (view->type == wire::EntryType::kHorizon) {
      const auto horizon = wire::DecodeHorizon(view->body);
      if (horizon.ok()) horizon_ = std::max(horizon_, std::min(*horizon, version()));
    }
  }
  if (decided.entry->version != version()) {
    findings_.Fail("dense_versions", "entry ", index, " leads to version ", decided.entry->version,
                   ", by the rule to ", version());
  }
}

std::optional<wire::Verdict> Model::Known(const TxnId& txn) const {
  wire::Verdict verdict;
  verdict.txn = txn;
  const auto writer = writers_.find(txn.incarnation);
  if (writer == writers_.end()) {
    verdict.kind = VerdictKind::kFenced;
    return verdict;
  }
  if (txn.sequence <= writer->second.watermark) {
    verdict.kind = VerdictKind::kStale;
    return verdict;
  }
  if (const auto it = verdicts_.find(txn); it != verdicts_.end()) return it->second;
  if (!writer->second.fenced) return std::nullopt;
  verdict.kind = VerdictKind::kFenced;
  return verdict;
}

// A large transaction may have been doomed before its writer was fenced. Nobody is told at that
// moment; whoever asks first hears it.
bool Model::Stands(const wire::Verdict& known, const wire::Verdict& verdict) {
  if (known == verdict) return true;
  const bool doomed = known.kind == VerdictKind::kFenced &&
                      verdict.kind == VerdictKind::kConflict && MayBeDoomed(verdict.txn);
  if (doomed) verdicts_[verdict.txn] = verdict;
  return doomed;
}

void Model::OnRequest(ByteView bytes, const wire::Verdict& verdict) {
  const auto request = wire::RequestView::Parse(bytes);
  if (!request.ok()) {
    if (verdict.kind != VerdictKind::kMalformed) {
      findings_.Fail("verdicts", "a malformed request got a verdict in entry ", index_);
    }
    return;
  }
  const TxnId txn = request->txn_id();
  if (const auto known = Known(txn)) {
    if (!Stands(*known, verdict)) {
      findings_.Fail("exactly_once", "transaction ", txn, " in entry ", index_, " was answered ",
                     static_cast<int>(verdict.kind), " at version ", verdict.version,
                     "; its verdict is ", static_cast<int>(known->kind), " at version ",
                     known->version);
    }
    if (writers_.contains(txn.incarnation)) RaiseWatermark(*request);
    return;
  }
  Evaluate(*request, verdict);
}

void Model::Evaluate(const wire::RequestView& request, const wire::Verdict& verdict) {
  const TxnId txn = request.txn_id();
  if (request.part().part == wire::Part::kChunk) return OnChunk(request, verdict);
  if (request.part().part == wire::Part::kFinal) return OnFinalPart(request, verdict);
  const auto conflict = certifier_.Check(request);
  if (verdict.kind == VerdictKind::kAccepted) {
    if (conflict) {
      const auto access = request.At(conflict->access_index);
      return findings_.Fail("isolation", "transaction ", txn, " was accepted at version ",
                            verdict.version, " though its access ", conflict->access_index, " (",
                            wire::AccessKindName(access->kind), ", base ", access->base_version,
                            ") conflicts with transaction ", conflict->winner, " at version ",
                            conflict->newest);
    }
    if (verdict.version != version().Next()) {
      return findings_.Fail("dense_versions", "transaction ", txn, " got version ", verdict.version,
                            " after ", version());
    }
    Accept(request);
  } else if (verdict.kind == VerdictKind::kConflict && LostARangeToLarge(request, verdict)) {
    ++false_conflicts_;
  } else if (verdict.kind == VerdictKind::kConflict) {
    if (!conflict) {
      ++false_conflicts_;
      if (verdict.winner || !certifier_.ReadsBelowFloor(request)) {
        return findings_.Fail("isolation", "transaction ", txn,
                              " was refused and conflicts with nothing, in entry ", index_);
      }
    } else if (large_commits_.contains(verdict.winner) &&
               verdict.access_index == conflict->access_index &&
               certifier_.ConflictsBelowFloorWith(*request.At(verdict.access_index),
                                                  verdict.winner)) {
      // At level 2 large transactions are remembered below the floor. One of them is named when a
      // newer, small winner has left the window.
    } else if (verdict.winner && (verdict.access_index != conflict->access_index ||
                                  verdict.winner != conflict->winner)) {
      return findings_.Fail("isolation", "transaction ", txn, " lost to ", verdict.winner,
                            " by access ", verdict.access_index, "; by the rule to ",
                            conflict->winner, " by access ", conflict->access_index);
    }
  } else {
    return findings_.Fail("verdicts", "transaction ", txn, " was to be evaluated and got ",
                          static_cast<int>(verdict.kind), " in entry ", index_);
  }
  verdicts_[txn] = verdict;
  RaiseWatermark(request);
}

void Model::Accept(const wire::RequestView& request) {
  const Version at = version().Next();
  const Parts parts = PartsOf(request);
  certifier_.Record(parts, at);
  ModelCommit commit;
  commit.txn = request.txn_id();
  for (const wire::RequestView& part : parts) Write(part, at, &commit);
  commits_.push_back(std::move(commit));
}

void Model::Write(const wire::RequestView& part, Version at, ModelCommit* commit) {
  const bool streamed = part.part().part != wire::Part::kChunk;
  auto cursor = part.accesses();
  wire::Access access;
  while (cursor.Next(&access)) {
    if (access.op == wire::Op::kNone) continue;
    std::optional<Bytes> value;
    if (access.op == wire::Op::kPut) {
      value = Bytes(access.value);
      doubled_.OnValue(access.value, at);
    }
    auto row = rows_.find(access.key);
    if (row == rows_.end()) row = rows_.emplace(Bytes(access.key), Versions()).first;
    Versions& versions = row->second;
    if (!versions.empty() && versions.back().first == at) versions.pop_back();
    size_t unread = 0;
    while (unread + 1 < versions.size() && versions[unread + 1].first <= horizon_) ++unread;
    if (unread > 8) versions.erase(versions.begin(), versions.begin() + static_cast<long>(unread));
    versions.emplace_back(at, std::move(value));
    if (!streamed) continue;
    commit->writes.push_back({row->first, access.op == wire::Op::kPut, Hash64(access.value)});
  }
}

void Model::RaiseWatermark(const wire::RequestView& request) {
  Writer& writer = writers_[request.txn_id().incarnation];
  const uint64_t to = std::min(request.acked_watermark(), request.txn_id().sequence - 1);
  writer.watermark = std::max(writer.watermark, to);
}

void Model::OnResolve(const TxnId& txn, const wire::Verdict& verdict) {
  if (const auto known = Known(txn)) {
    if (!Stands(*known, verdict)) {
      findings_.Fail("resolve", "Resolve of transaction ", txn, " answered ",
                     static_cast<int>(verdict.kind), "; its verdict is ",
                     static_cast<int>(known->kind));
    }
    return;
  }
  if (verdict.kind == VerdictKind::kConflict && MayBeDoomed(txn)) {
    verdicts_[txn] = verdict;
    return;
  }
  if (verdict.kind != VerdictKind::kAborted) {
    findings_.Fail("resolve", "Resolve of transaction ", txn, ", which was not decided, answered ",
                   static_cast<int>(verdict.kind));
  }
  verdicts_[txn] = verdict;
}

void Model::OnIncarnation(ByteView body, const apply::Decided& decided) {
  const auto entry = wire::DecodeIncarnation(body);
  if (!entry.ok()) return findings_.Fail("model", "an incarnation entry cannot be parsed");
  if (entry->action == wire::IncarnationEntry::Action::kFence) {
    const auto it = writers_.find(entry->target);
    if (it != writers_.end()) it->second.fenced = true;
    if (decided.fenced != (it != writers_.end())) {
      findings_.Fail("incarnations", "fencing ", entry->target, " was answered wrongly");
    }
    return;
  }
  auto& [nonce, incarnation] = names_[std::string(entry->writer_name)];
  const bool again = incarnation && nonce == entry->nonce && !writers_.at(incarnation).fenced;
  if (!again) {
    if (incarnation) writers_.at(incarnation).fenced = true;  // a name has one life at a time
    nonce = entry->nonce;
    incarnation = Incarnation(next_incarnation_++);
    writers_[incarnation];
  }
  if (decided.allocated != incarnation) {
    findings_.Fail("incarnations", "incarnation ", decided.allocated, " was allocated instead of ",
                   incarnation);
  }
}

const wire::Verdict* Model::VerdictOf(const TxnId& txn) const {
  const auto it = verdicts_.find(txn);
  return it == verdicts_.end() ? nullptr : &it->second;
}

std::optional<Bytes> Model::ValueAt(ByteView key, Version version) const {
  const auto row = rows_.find(key);
  if (row == rows_.end()) return std::nullopt;
  const Versions& versions = row->second;
  for (auto it = versions.rbegin(); it != versions.rend(); ++it) {
    if (it->first <= version) return it->second;
  }
  return std::nullopt;
}

std::vector<Model::Row> Model::RowsAt(ByteView start, ByteView end, Version version, bool reverse,
                                      size_t rows_max) const {
  std::vector<Row> out;
  const auto add = [&](const auto& row) {
    const Versions& versions = row.second;
    for (auto v = versions.rbegin(); v != versions.rend(); ++v) {
      if (v->first > version) continue;
      if (v->second) out.push_back({row.first, *v->second});
      break;
    }
    return out.size() < rows_max;
  };
  if (!end.empty() && end <= start) return out;
  const auto first = rows_.lower_bound(start);
  const auto last = end.empty() ? rows_.end() : rows_.lower_bound(end);
  if (reverse) {
    for (auto it = last; it != first && add(*std::prev(it)); --it) {
    }
  } else {
    for (auto it = first; it != last && add(*it); ++it) {
    }
  }
  return out;
}

}  // namespace borealis::sim
