#include "storage-node/certifier/lock_table.h"

#include <algorithm>
#include <set>

#include "common/base/check.h"

namespace borealis::certifier {
namespace {

template <typename Places>
auto FindPlace(Places& places, const TxnId& id) {
  const auto it =
      std::find_if(places.begin(), places.end(), [&](const auto& place) { return place.id == id; });
  BOREALIS_CHECK(it != places.end());
  return it;
}

}  // namespace

bool LockTable::Blocks(const Place& other, const Place& place) {
  if (other.session == place.session) return false;
  return other.mode == LockMode::kExclusive || place.mode == LockMode::kExclusive;
}

// By a holder, or by one of the first `before` in the queue.
bool LockTable::IsBlocked(const Object& object, const Place& place, size_t before) {
  const auto blocks = [&](const Place& other) { return Blocks(other, place); };
  const auto end = object.queue.begin() + static_cast<std::ptrdiff_t>(before);
  return std::any_of(object.held.begin(), object.held.end(), blocks) ||
         std::any_of(object.queue.begin(), end, blocks);
}

// At the end; but before the first that waits for this session itself.
size_t LockTable::PlaceInQueue(const Object& object, const Place& place) {
  std::vector<Place> own;
  for (const Place& held : object.held) {
    if (held.session == place.session) own.push_back(held);
  }
  size_t at = 0;
  while (at < object.queue.size() && std::none_of(own.begin(), own.end(), [&](const Place& held) {
           return Blocks(held, object.queue[at]);
         })) {
    ++at;
  }
  return at;
}

// Whether what blocks a request that has just begun to wait waits, in the end, for its session.
// Every circle there is goes through it, as none was there before.
//
// Of those before an exclusive request in its queue only the sessions are looked at: whatever
// blocks one of them blocks that request too, or is a hold of its own session, whose wait this is.
// Before a shared one the nearest exclusive one stands for all.
bool LockTable::ClosesCircle(const Place& place) const {
  std::set<Session> seen;
  std::vector<TxnId> todo = {place.id};
  const auto follow = [&](const Session& session) {
    const auto wait = waiting_.find(session);
    if (wait != waiting_.end() && seen.insert(session).second) todo.push_back(wait->second);
  };
  while (!todo.empty()) {
    const TxnId id = todo.back();
    todo.pop_back();
    const Object& object = objects_.at(requests_.at(id).object);
    const auto waiter = FindPlace(object.queue, id);
    for (auto before = waiter; before != object.queue.begin();) {
      if (!Blocks(*--before, *waiter)) continue;
      if (before->session == place.session) return true;
      if (waiter->mode == LockMode::kExclusive) continue;
      follow(before->session);
      break;
    }
    for (const Place& holder : object.held) {
      if (!Blocks(holder, *waiter)) continue;
      if (holder.session == place.session) return true;
      follow(holder.session);
    }
  }
  return false;
}

std::vector<LockTable::Session> LockTable::BlockersOf(const Session& session) const {
  std::vector<Session> blockers;
  const auto wait = waiting_.find(session);
  if (wait == waiting_.end()) return blockers;
  const Object& object = objects_.at(requests_.at(wait->second).object);
  const auto waiter = FindPlace(object.queue, wait->second);
  const auto add = [&](const Place& other) {
    if (Blocks(other, *waiter)) blockers.push_back(other.session);
  };
  std::ranges::for_each(object.held, add);
  std::for_each(object.queue.begin(), waiter, add);
  return blockers;
}

std::vector<LockTable::Listed> LockTable::List() const {
  std::vector<Listed> all;
  for (const auto& [name, object] : objects_) {
    for (const Place& place : object.held) all.push_back({place.session, name, place.mode, true});
    for (const Place& place : object.queue) all.push_back({place.session, name, place.mode, false});
  }
  return all;
}

void LockTable::Hold(Object* object, const Place& place) {
  const auto after = [](const TxnId& id, const Place& other) { return id < other.id; };
  object->held.insert(std::upper_bound(object->held.begin(), object->held.end(), place.id, after),
                      place);
  requests_.at(place.id).held = true;
}

LockState LockTable::Acquire(const TxnId& id, const Request& request) {
  const Place place{id, {id.incarnation, request.session}, request.mode};
  if (const auto old = waiting_.find(place.session); old != waiting_.end()) Release(old->second);
  if (requests_.size() >= kRequestsMax) return LockState::kFull;
  BOREALIS_CHECK(requests_.emplace(id, Where{request.object}).second);
  Object& object = objects_[request.object];
  const size_t at = PlaceInQueue(object, place);
  if (!IsBlocked(object, place, at)) {
    Hold(&object, place);
    return LockState::kHeld;
  }
  object.queue.insert(object.queue.begin() + static_cast<std::ptrdiff_t>(at), place);
  waiting_[place.session] = id;
  if (request.wait && !ClosesCircle(place)) return LockState::kWaits;
  Release(id);
  return LockState::kNone;
}

void LockTable::Release(TxnId id) {
  const auto it = requests_.find(id);
  if (it == requests_.end()) return;
  const Where where = std::move(it->second);
  requests_.erase(it);
  Object& object = objects_.at(where.object);
  if (where.held) {
    object.held.erase(FindPlace(object.held, id));
  } else {
    const auto place = FindPlace(object.queue, id);
    waiting_.erase(place->session);
    object.queue.erase(place);
    ++changes_;
  }
  Serve(where.object);
}

void LockTable::ReleaseAll(Incarnation incarnation) {
  while (true) {
    const auto it = requests_.lower_bound(TxnId{incarnation, 0});
    if (it == requests_.end() || it->first.incarnation != incarnation) return;
    Release(it->first);
  }
}

void LockTable::Serve(const Bytes& name) {
  const auto it = objects_.find(name);
  Object& object = it->second;
  for (size_t i = 0; i < object.queue.size();) {
    const Place place = object.queue[i];
    if (IsBlocked(object, place, i)) {
      // Nobody passes an exclusive request but its own session, which did so when it came.
      if (place.mode == LockMode::kExclusive) break;
      ++i;
      continue;
    }
    object.queue.erase(object.queue.begin() + static_cast<std::ptrdiff_t>(i));
    waiting_.erase(place.session);
    Hold(&object, place);
    ++changes_;
  }
  if (object.held.empty()) objects_.erase(it);
}

LockState LockTable::StateOf(const TxnId& id) const {
  const auto it = requests_.find(id);
  if (it == requests_.end()) return LockState::kNone;
  return it->second.held ? LockState::kHeld : LockState::kWaits;
}

void LockTable::SavePlaces(const std::vector<Place>& places, Bytes* out) {
  PutU32(out, static_cast<uint32_t>(places.size()));
  for (const Place& place : places) {
    PutU64(out, place.id.incarnation.value());
    PutU64(out, place.id.sequence);
    PutU64(out, place.session.number);
    PutU8(out, static_cast<uint8_t>(place.mode));
  }
}

void LockTable::Save(Bytes* out) const {
  PutU32(out, static_cast<uint32_t>(objects_.size()));
  for (const auto& [name, object] : objects_) {
    PutString(out, name);
    SavePlaces(object.held, out);
    SavePlaces(object.queue, out);
  }
}

bool LockTable::LoadPlaces(ByteReader* in, const Bytes& name, bool held,
                           std::vector<Place>* places) {
  for (uint32_t count = in->U32(); count > 0; --count) {
    Place place;
    place.id.incarnation = Incarnation(in->U64());
    place.id.sequence = in->U64();
    place.session = {place.id.incarnation, in->U64()};
    const uint8_t mode = in->U8();
    if (!in->ok() || mode < 1 || mode > 2) return false;
    place.mode = static_cast<LockMode>(mode);
    if (!requests_.emplace(place.id, Where{name, held}).second) return false;
    if (!held && !waiting_.emplace(place.session, place.id).second) return false;
    places->push_back(place);
  }
  return in->ok();
}

Status LockTable::Load(ByteView bytes) {
  ByteReader in(bytes);
  bool ok = true;
  for (uint32_t objects = in.U32(); ok && objects > 0; --objects) {
    const Bytes name(in.String());
    const auto [object, fresh] = objects_.try_emplace(name);
    ok = fresh && LoadPlaces(&in, name, true, &object->second.held) &&
         LoadPlaces(&in, name, false, &object->second.queue) && !object->second.held.empty();
  }
  return ok && in.done() ? Status::Ok() : Corruption("saved locks: damaged");
}

}  // namespace borealis::certifier
