// Defines the operators that compare shapes: by position, size, direction and containment.
#include <algorithm>
#include <numbers>

#include "common/sql/geometry/shape_binding.h"

namespace borealis::sql {
namespace geometry {
namespace {

Box Extent(const Box& box) {
  return box;
}
Box Extent(const Polygon& polygon) {
  return BoxAround(polygon.points);
}
Box Extent(const Circle& c) {
  return {{c.center.x + c.radius, c.center.y + c.radius},
          {c.center.x - c.radius, c.center.y - c.radius}};
}

template <typename T>
void AddPositionOperators(ShapeRegistry& r, const std::string& prefix) {
  // Polygons compare without the tolerance.
  static constexpr double kSlack = std::is_same_v<T, Polygon> ? 0 : kTolerance;
  r.Commuting("<<", prefix + "left", ">>", prefix + "right",
              [](const T& a, const T& b) { return Extent(a).high.x + kSlack < Extent(b).low.x; });
  r.Commuting("<<|", prefix + "below", "|>>", prefix + "above",
              [](const T& a, const T& b) { return Extent(a).high.y + kSlack < Extent(b).low.y; });
  r.Op("&<", prefix + "overleft",
       [](const T& a, const T& b) { return Extent(a).high.x <= Extent(b).high.x + kSlack; });
  r.Op("&>", prefix + "overright",
       [](const T& a, const T& b) { return Extent(a).low.x + kSlack >= Extent(b).low.x; });
  r.Op("&<|", prefix + "overbelow",
       [](const T& a, const T& b) { return Extent(a).high.y <= Extent(b).high.y + kSlack; });
  r.Op("|&>", prefix + "overabove",
       [](const T& a, const T& b) { return Extent(a).low.y + kSlack >= Extent(b).low.y; });
}

double SizeOf(const Box& box) {
  return (box.high.x - box.low.x) * (box.high.y - box.low.y);
}
double SizeOf(const Circle& circle) {
  return circle.radius * circle.radius * std::numbers::pi;
}
double SizeOf(const Segment& segment) {
  return Distance(segment.from, segment.to);
}
double SizeOf(const Path& path) {
  return static_cast<double>(path.points.size());
}

template <typename T>
void AddSizeOperators(ShapeRegistry& r, const std::string& prefix) {
  r.Commuting("<", prefix + "lt", ">", prefix + "gt",
              [](const T& a, const T& b) { return Below(SizeOf(a), SizeOf(b)); });
  r.Commuting("<=", prefix + "le", ">=", prefix + "ge",
              [](const T& a, const T& b) { return NotAbove(SizeOf(a), SizeOf(b)); });
  if constexpr (!std::is_same_v<T, Segment>)
    r.Op("=", prefix + "eq", [](const T& a, const T& b) { return Near(SizeOf(a), SizeOf(b)); });
  if constexpr (std::is_same_v<T, Box> || std::is_same_v<T, Circle>)
    r.Add("area", [](const T& shape) { return SizeOf(shape); });
}

void AddEqualities(ShapeRegistry& r) {
  r.Op("~=", "point_eq", [](Point a, Point b) { return Same(a, b); });
  r.Op("<>", "point_ne", [](Point a, Point b) { return !Same(a, b); });
  r.Op("=", "line_eq", [](Line a, Line b) { return Same(a, b); });
  r.Op("=", "lseg_eq",
       [](Segment a, Segment b) { return Same(a.from, b.from) && Same(a.to, b.to); });
  r.Op("<>", "lseg_ne",
       [](Segment a, Segment b) { return !Same(a.from, b.from) || !Same(a.to, b.to); });
  r.Op("~=", "box_same", [](Box a, Box b) { return Same(a.high, b.high) && Same(a.low, b.low); });
  r.Op("~=", "poly_same",
       [](const Metered<Polygon>& a, const Polygon& b) { return Same(a, b, a.meter); });
  r.Op("~=", "circle_same", [](Circle a, Circle b) {
    return Same(a.center, b.center) && Same(Point{a.radius, 0}, Point{b.radius, 0});
  });
  r.Op("<>", "circle_ne",
       [](Circle a, Circle b) { return std::fabs(SizeOf(a) - SizeOf(b)) > kTolerance; });
}

void AddDirections(ShapeRegistry& r) {
  const auto both = [&r](std::string_view op, const char* name, const char* function, auto test) {
    r.Op(op, name, test);
    r.Add(function, test);
  };
  both("?-", "point_horiz", "ishorizontal", [](Point a, Point b) { return Near(a.y, b.y); });
  both("?|", "point_vert", "isvertical", [](Point a, Point b) { return Near(a.x, b.x); });
  both("?-", "lseg_horizontal", "ishorizontal", [](Segment s) { return Near(s.from.y, s.to.y); });
  both("?|", "lseg_vertical", "isvertical", [](Segment s) { return Near(s.from.x, s.to.x); });
  both("?-", "line_horizontal", "ishorizontal", [](Line line) { return Near(line.a, 0); });
  both("?|", "line_vertical", "isvertical", [](Line line) { return Near(line.b, 0); });
  both("?||", "lseg_parallel", "isparallel",
       [](Segment a, Segment b) { return Near(Slope(a.from, a.to), Slope(b.from, b.to)); });
  both("?-|", "lseg_perp", "isperp",
       [](Segment a, Segment b) { return Near(Slope(a.from, a.to), NormalSlope(b.from, b.to)); });
  both("?||", "line_parallel", "isparallel", [](Line a, Line b) { return !Crossing(a, b); });
  both("?-|", "line_perp", "isperp", [](Line a, Line b) {
    if (Near(a.a, 0) || Near(b.b, 0)) return Near(a.a, 0) && Near(b.b, 0);
    if (Near(a.b, 0) || Near(b.a, 0)) return Near(a.b, 0) && Near(b.a, 0);
    return Near(a.a * b.a / (a.b * b.b), -1);
  });
  r.Commuting("<<", "point_left", ">>", "point_right",
              [](Point a, Point b) { return Below(a.x, b.x); });
  const auto below = [](Point a, Point b) { return Below(a.y, b.y); };
  r.Commuting("<<|", "point_below", "|>>", "point_above", below);
  r.Commuting("<^", "point_under", ">^", "point_over", below);
  r.Commuting("<^", "box_below_eq", ">^", "box_above_eq",
              [](Box a, Box b) { return NotAbove(a.high.y, b.low.y); });
}

void AddContainment(ShapeRegistry& r) {
  r.Commuting("@>", "box_contain", "<@", "box_contained",
              [](Box a, Box b) { return Contains(a, b); });
  r.Commuting("@>", "box_contain_pt", "<@", "on_pb", [](Box a, Point b) { return Contains(a, b); });
  r.Commuting("@>", "circle_contain", "<@", "circle_contained", [](Circle a, Circle b) {
    return NotAbove(Distance(a.center, b.center), a.radius - b.radius);
  });
  r.Commuting("@>", "circle_contain_pt", "<@", "pt_contained_circle",
              [](Circle a, Point b) { return Distance(a.center, b) <= a.radius; });
  r.Commuting("@>", "poly_contain", "<@", "poly_contained",
              [](const Metered<Polygon>& a, const Polygon& b) { return Contains(a, b, a.meter); });
  r.Commuting("@>", "poly_contain_pt", "<@", "pt_contained_poly",
              [](const Polygon& a, Point b) { return Encloses(a.points, b); });
  r.Commuting("@>", "path_contain_pt", "<@", "on_ppath", [](const Path& a, Point b) {
    if (a.closed) return Encloses(a.points, b);
    return std::ranges::any_of(Edges(a.points, false),
                               [b](const Segment& edge) { return Contains(edge, b); });
  });
  r.Op("<@", "on_pl", [](Point a, Line b) { return Contains(b, a); });
  r.Op("<@", "on_ps", [](Point a, Segment b) { return Contains(b, a); });
  r.Op("<@", "on_sl", [](Segment a, Line b) { return Contains(b, a.from) && Contains(b, a.to); });
  r.Op("<@", "on_sb", [](Segment a, Box b) { return Contains(b, a.from) && Contains(b, a.to); });
}

void AddOverlaps(ShapeRegistry& r) {
  const auto boxes = [](Box a, Box b) { return Overlap(a, b); };
  r.Op("&&", "box_overlap", boxes);
  r.Op("?#", "box_intersects", boxes);
  r.Op("&&", "circle_overlap", [](Circle a, Circle b) {
    return NotAbove(Distance(a.center, b.center), a.radius + b.radius);
  });
  r.Op("&&", "poly_overlap",
       [](const Metered<Polygon>& a, const Polygon& b) { return Overlap(a, b, a.meter); });
  r.Op("?#", "line_intersect", [](Line a, Line b) { return Crossing(a, b).has_value(); });
  r.Op("?#", "lseg_intersect", [](Segment a, Segment b) { return Crossing(a, b).has_value(); });
  r.Op("?#", "inter_sl", [](Segment a, Line b) { return Crossing(a, b).has_value(); });
  r.Op("?#", "inter_sb", [](Segment a, Box b) { return Overlap(b, a); });
  r.Op("?#", "inter_lb", [](Line a, Box b) {
    return std::ranges::any_of(Edges(b),
                               [a](const Segment& edge) { return Crossing(edge, a).has_value(); });
  });
  r.Op("?#", "path_inter", [](const Metered<Path>& a, const Path& b) {
    return AnyCrossing(Edges(a.points, a.closed), Edges(b.points, b.closed), a.meter);
  });
}

}  // namespace
}  // namespace geometry

void RegisterShapePredicates(RegistryBuilder* b) {
  using namespace geometry;
  ShapeRegistry r(b);
  AddPositionOperators<Box>(r, "box_");
  AddPositionOperators<Circle>(r, "circle_");
  AddPositionOperators<Polygon>(r, "poly_");
  AddSizeOperators<Box>(r, "box_");
  AddSizeOperators<Circle>(r, "circle_");
  AddSizeOperators<Segment>(r, "lseg_");
  AddSizeOperators<Path>(r, "path_n_");
  AddEqualities(r);
  AddDirections(r);
  AddContainment(r);
  AddOverlaps(r);
}

}  // namespace borealis::sql
