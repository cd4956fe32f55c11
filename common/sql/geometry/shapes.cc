#include "common/sql/geometry/shapes.h"

#include <algorithm>
#include <limits>

namespace borealis::sql::geometry {
namespace {

constexpr double kVertical = std::numeric_limits<double>::infinity();
constexpr size_t kStepsPerEdgePair = 100;

bool SameFloat(double a, double b) {
  return a == b || (std::isnan(a) && std::isnan(b));
}

double WithoutNegativeZero(double value) {
  return value == 0 ? 0 : value;
}

// Not std::hypot, whose last digit differs from PostgreSQL's.
double Length(double x, double y) {
  if (std::isinf(x) || std::isinf(y)) return kVertical;
  if (std::isnan(x) || std::isnan(y)) return NAN;
  const double longer = std::max(std::fabs(x), std::fabs(y));
  const double shorter = std::min(std::fabs(x), std::fabs(y));
  if (shorter == 0) return longer;
  return longer * std::sqrt(1 + (shorter / longer) * (shorter / longer));
}

Line LineOf(const Segment& segment) {
  return LineThrough(segment.from, Slope(segment.from, segment.to));
}

void KeepNearer(Nearest* best, const Nearest& other) {
  if (FloatLess(other.distance, best->distance)) *best = other;
}

template <typename Target>
Nearest NearestOnEdges(const std::vector<Segment>& edges, const Target& target) {
  Nearest best = NearestOn(edges[0], target);
  for (size_t i = 1; i < edges.size(); ++i) KeepNearer(&best, NearestOn(edges[i], target));
  return best;
}

// Returns the points at which a segment may pass from one side of a boundary to the other, with its
// two ends, in their order along it.
std::vector<Point> CutPoints(const Segment& segment, const std::vector<Segment>& boundary) {
  std::vector<Point> cuts = {segment.from, segment.to};
  for (const Segment& edge : boundary) {
    if (const std::optional<Point> crossing = Crossing(segment, edge)) cuts.push_back(*crossing);
    if (Contains(segment, edge.from)) cuts.push_back(edge.from);
  }
  std::ranges::sort(cuts, FloatLess, [&](Point cut) { return Distance(segment.from, cut); });
  return cuts;
}

}  // namespace

bool Same(Point a, Point b) {
  if (std::isnan(a.x) || std::isnan(a.y)) return SameFloat(a.x, b.x) && SameFloat(a.y, b.y);
  return Near(a.x, b.x) && Near(a.y, b.y);
}

bool Same(const Line& a, const Line& b) {
  if (std::ranges::any_of(std::vector{a.a, a.b, a.c, b.a, b.b, b.c},
                          [](double each) { return std::isnan(each); })) {
    return SameFloat(a.a, b.a) && SameFloat(a.b, b.b) && SameFloat(a.c, b.c);
  }
  const double factor = !Near(b.a, 0) ? a.a / b.a : a.b / b.b;
  return Near(a.a, factor * b.a) && Near(a.b, factor * b.b) && Near(a.c, factor * b.c);
}

SqlResult<bool> Same(const Polygon& a, const Polygon& b, WorkMeter* meter) {
  const size_t n = a.points.size();
  if (n != b.points.size()) return false;
  for (size_t start = 0; start < n; ++start) {
    for (const size_t step : {size_t{1}, n - 1}) {
      size_t equal = 0;
      while (equal < n && Same(a.points[equal], b.points[(start + equal * step) % n])) ++equal;
      if (equal == n) return true;
      SQL_RETURN_IF_ERROR(meter->Spend(equal));
    }
  }
  return false;
}

double Distance(Point a, Point b) {
  return Length(a.x - b.x, a.y - b.y);
}

double Slope(Point a, Point b) {
  if (Near(a.x, b.x)) return kVertical;
  return Near(a.y, b.y) ? 0 : (a.y - b.y) / (a.x - b.x);
}

double Slope(const Line& line) {
  if (Near(line.a, 0)) return 0;
  return Near(line.b, 0) ? kVertical : line.a / -line.b;
}

double NormalSlope(Point a, Point b) {
  if (Near(a.x, b.x)) return 0;
  return Near(a.y, b.y) ? kVertical : (a.x - b.x) / (b.y - a.y);
}

Line LineThrough(Point point, double slope) {
  if (std::isinf(slope)) return {-1, 0, point.x};
  if (slope == 0) return {0, -1, point.y};
  return {slope, -1, WithoutNegativeZero(point.y - slope * point.x)};
}

Point Midpoint(Point a, Point b) {
  return {(a.x + b.x) / 2, (a.y + b.y) / 2};
}

Box BoxAround(const std::vector<Point>& points) {
  Box box{points[0], points[0]};
  for (const Point point : points) {
    box.high = {std::max(box.high.x, point.x, FloatLess), std::max(box.high.y, point.y, FloatLess)};
    box.low = {std::min(box.low.x, point.x, FloatLess), std::min(box.low.y, point.y, FloatLess)};
  }
  return box;
}

Circle MeanCircle(const Polygon& polygon) {
  const auto count = static_cast<double>(polygon.points.size());
  Point sum;
  for (const Point point : polygon.points) sum = {sum.x + point.x, sum.y + point.y};
  Circle circle{{sum.x / count, sum.y / count}, 0};
  for (const Point point : polygon.points) circle.radius += Distance(point, circle.center);
  circle.radius /= count;
  return circle;
}

std::vector<Segment> Edges(const std::vector<Point>& points, bool closed) {
  std::vector<Segment> edges;
  if (closed) edges.push_back({points.back(), points.front()});
  for (size_t i = 1; i < points.size(); ++i) edges.push_back({points[i - 1], points[i]});
  return edges;
}

std::vector<Segment> Edges(const Box& box) {
  const Point top_left{box.low.x, box.high.y}, bottom_right{box.high.x, box.low.y};
  return {
      {box.low, top_left}, {box.high, top_left}, {box.low, bottom_right}, {box.high, bottom_right}};
}

bool Contains(const Box& box, Point point) {
  return box.low.x <= point.x && point.x <= box.high.x && box.low.y <= point.y &&
         point.y <= box.high.y;
}

bool Contains(const Box& outer, const Box& inner) {
  return NotAbove(inner.high.x, outer.high.x) && NotAbove(outer.low.x, inner.low.x) &&
         NotAbove(inner.high.y, outer.high.y) && NotAbove(outer.low.y, inner.low.y);
}

bool Contains(const Line& line, Point point) {
  return Near(line.a * point.x + line.b * point.y + line.c, 0);
}

bool Contains(const Segment& segment, Point point) {
  return Near(Distance(point, segment.from) + Distance(point, segment.to),
              Distance(segment.from, segment.to));
}

// Counts how often the ring winds around the point.
bool Encloses(const std::vector<Point>& ring, Point point) {
  int windings = 0;
  Point a = ring.back();
  for (const Point b : ring) {
    const double side = (b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x);
    if (Near(side, 0) && Contains(BoxAround({a, b}), Box{point, point})) return true;
    if (a.y <= point.y && point.y < b.y && side > 0) ++windings;
    if (b.y <= point.y && point.y < a.y && side < 0) --windings;
    a = b;
  }
  return windings != 0;
}

std::optional<Point> Crossing(const Line& a, const Line& b) {
  if (Near(a.b, 0)) return Near(b.b, 0) ? std::nullopt : Crossing(b, a);
  if (Near(b.a, a.a * (b.b / a.b))) return std::nullopt;
  const double x = (a.b * b.c - b.b * a.c) / (a.a * b.b - b.a * a.b);
  return Point{WithoutNegativeZero(x), WithoutNegativeZero(-(a.a * x + a.c) / a.b)};
}

std::optional<Point> Crossing(const Segment& segment, const Line& line) {
  const std::optional<Point> point = Crossing(LineOf(segment), line);
  if (!point || !Contains(segment, *point)) return std::nullopt;
  // An end is returned as it is, without the error of rounding.
  return Same(segment.from, *point) ? segment.from : Same(segment.to, *point) ? segment.to : *point;
}

std::optional<Point> Crossing(const Segment& a, const Segment& b) {
  const std::optional<Point> point = Crossing(a, LineOf(b));
  return point && Contains(b, *point) ? point : std::nullopt;
}

bool Overlap(const Box& a, const Box& b) {
  return NotAbove(a.low.x, b.high.x) && NotAbove(b.low.x, a.high.x) &&
         NotAbove(a.low.y, b.high.y) && NotAbove(b.low.y, a.high.y);
}

bool Overlap(const Box& box, const Segment& segment) {
  if (!Overlap(BoxAround({segment.from, segment.to}), box)) return false;
  return Contains(box, segment.from) || Contains(box, segment.to) ||
         std::ranges::any_of(
             Edges(box), [&](const Segment& edge) { return Crossing(edge, segment).has_value(); });
}

double Distance(const Line& a, const Line& b) {
  if (Crossing(a, b)) return 0;
  const auto usable = [](double x, double y) {
    return std::fabs(x) > kTolerance && std::fabs(y) > kTolerance;
  };
  const double factor = usable(a.a, b.a) ? a.a / b.a : usable(a.b, b.b) ? a.b / b.b : 1;
  return std::fabs(a.c - factor * b.c) / Length(a.a, a.b);
}

Nearest NearestOn(const Line& line, Point point) {
  const double normal = Near(line.a, 0) ? kVertical : Near(line.b, 0) ? 0 : line.b / line.a;
  const std::optional<Point> foot = Crossing(LineThrough(point, normal), line);
  return foot ? Nearest{*foot, Distance(*foot, point)} : Nearest{point, NAN};
}

Nearest NearestOn(const Segment& segment, Point point) {
  const Point foot =
      NearestOn(segment, LineThrough(point, NormalSlope(segment.from, segment.to))).point;
  return {foot, Distance(foot, point)};
}

Nearest NearestOn(const Segment& segment, const Line& line) {
  if (const std::optional<Point> crossing = Crossing(segment, line)) return {*crossing, 0};
  const Nearest from{segment.from, NearestOn(line, segment.from).distance};
  const Nearest to{segment.to, NearestOn(line, segment.to).distance};
  return from.distance < to.distance ? from : to;
}

// Unless they cross, one of the four ends is among the two nearest points.
Nearest NearestOn(const Segment& segment, const Segment& other) {
  if (const std::optional<Point> crossing = Crossing(segment, other)) return {*crossing, 0};
  Nearest best = NearestOn(segment, other.from);
  KeepNearer(&best, NearestOn(segment, other.to));
  for (const Point end : {segment.from, segment.to})
    KeepNearer(&best, {end, NearestOn(other, end).distance});
  return best;
}

Nearest NearestOn(const Box& box, Point point) {
  return Contains(box, point) ? Nearest{point, 0} : NearestOnEdges(Edges(box), point);
}

Nearest NearestOn(const Box& box, const Segment& segment) {
  if (!Overlap(box, segment)) return NearestOnEdges(Edges(box), segment);
  return {NearestOn(segment, Midpoint(box.high, box.low)).point, 0};
}

double Distance(const std::vector<Segment>& edges, Point point) {
  return edges.empty() ? 0 : NearestOnEdges(edges, point).distance;
}

SqlResult<bool> AnyCrossing(const std::vector<Segment>& a, const std::vector<Segment>& b,
                            WorkMeter* meter) {
  for (const Segment& one : a) {
    SQL_RETURN_IF_ERROR(meter->Spend(kStepsPerEdgePair * b.size()));
    for (const Segment& other : b) {
      if (Crossing(one, other)) return true;
    }
  }
  return false;
}

SqlResult<std::optional<double>> Distance(const std::vector<Segment>& a,
                                          const std::vector<Segment>& b, WorkMeter* meter) {
  std::optional<double> least;
  for (size_t i = 0; i < b.size() && !a.empty(); ++i) {
    SQL_RETURN_IF_ERROR(meter->Spend(kStepsPerEdgePair * a.size()));
    const double distance = NearestOnEdges(a, b[i]).distance;
    if (!least || FloatLess(distance, *least)) least = distance;
  }
  return least;
}

SqlResult<bool> Overlap(const Polygon& a, const Polygon& b, WorkMeter* meter) {
  if (!Overlap(BoxAround(a.points), BoxAround(b.points))) return false;
  if (Encloses(a.points, b.points[0]) || Encloses(b.points, a.points[0])) return true;
  return AnyCrossing(Edges(a.points, true), Edges(b.points, true), meter);
}

// Between two cuts an edge is all inside or all outside, so the midpoint decides.
SqlResult<bool> Contains(const Polygon& outer, const Polygon& inner, WorkMeter* meter) {
  if (!Contains(BoxAround(outer.points), BoxAround(inner.points))) return false;
  const std::vector<Segment> boundary = Edges(outer.points, true);
  for (const Segment& edge : Edges(inner.points, true)) {
    const std::vector<Point> cuts = CutPoints(edge, boundary);
    for (size_t i = 1; i < cuts.size(); ++i) {
      SQL_RETURN_IF_ERROR(meter->Spend(kStepsPerEdgePair * boundary.size()));
      if (!Encloses(outer.points, Midpoint(cuts[i - 1], cuts[i]))) return false;
    }
  }
  return true;
}

}  // namespace borealis::sql::geometry
