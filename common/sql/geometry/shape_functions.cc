// Defines the functions that construct, convert, move and measure shapes.
#include <algorithm>
#include <numbers>

#include "common/sql/geometry/shape_binding.h"

namespace borealis::sql {
namespace geometry {
namespace {

// Treats points as complex numbers. `kOperator` is one of + - * /.
template <char kOperator>
Point Moved(Point p, Point by) {
  if (kOperator == '+') return {p.x + by.x, p.y + by.y};
  if (kOperator == '-') return {p.x - by.x, p.y - by.y};
  if (kOperator == '*') return {p.x * by.x - p.y * by.y, p.x * by.y + p.y * by.x};
  const double norm = by.x * by.x + by.y * by.y;
  return {(p.x * by.x + p.y * by.y) / norm, (p.y * by.x - p.x * by.y) / norm};
}

template <char kOperator>
Box Moved(Box box, Point by) {
  return BoxAround({Moved<kOperator>(box.high, by), Moved<kOperator>(box.low, by)});
}

template <char kOperator>
Path Moved(Path path, Point by) {
  for (Point& point : path.points) point = Moved<kOperator>(point, by);
  return path;
}

template <char kOperator>
Circle Moved(Circle circle, Point by) {
  if (kOperator == '*') circle.radius *= Distance(by, Point());
  if (kOperator == '/') circle.radius /= Distance(by, Point());
  return {Moved<kOperator>(circle.center, by), circle.radius};
}

template <typename T>
void AddMoves(ShapeRegistry& r, const std::string& prefix, const std::string& suffix) {
  r.Op("+", prefix + "add" + suffix, [](const T& a, Point by) { return Moved<'+'>(a, by); });
  r.Op("-", prefix + "sub" + suffix, [](const T& a, Point by) { return Moved<'-'>(a, by); });
  r.Op("*", prefix + "mul" + suffix, [](const T& a, Point by) { return Moved<'*'>(a, by); });
  r.Op("/", prefix + "div" + suffix, [](const T& a, Point by) -> SqlResult<T> {
    if (by.x * by.x + by.y * by.y == 0) return SqlStatus("22012", "division by zero");
    return Moved<'/'>(a, by);
  });
}

SqlResult<Polygon> InscribedPolygon(int32_t corners, Circle circle) {
  if (Near(circle.radius, 0))
    return SqlStatus("0A000", "cannot convert circle with radius zero to polygon");
  if (corners < 2) return SqlStatus("22023", "must request at least 2 points");
  // It is copied twice on its way into a value.
  if (static_cast<size_t>(corners) > ResultBytesMax() / (3 * sizeof(Point))) return TooLong();
  Polygon polygon;
  for (int32_t i = 0; i < corners; ++i) {
    const double angle = 2 * std::numbers::pi / corners * i;
    polygon.points.push_back({circle.center.x - circle.radius * std::cos(angle),
                              circle.center.y + circle.radius * std::sin(angle)});
  }
  return polygon;
}

void AddConstructors(ShapeRegistry& r) {
  r.Add("point", [](double x, double y) { return Point{x, y}; });
  r.Add("lseg", [](Point a, Point b) { return Segment{a, b}; });
  r.Add("box", [](Point a, Point b) { return BoxAround({a, b}); });
  r.Add("bound_box", [](Box a, Box b) { return BoxAround({a.high, a.low, b.high, b.low}); });
  r.Add("circle", [](Point center, double radius) -> SqlResult<Circle> {
    if (radius < 0) return SqlStatus("22023", "the radius of a circle must not be negative");
    return Circle{center, radius};
  });
  r.Add("polygon", [](int32_t corners, Circle c) { return InscribedPolygon(corners, c); });
  r.Add("line", [](Point a, Point b) -> SqlResult<Line> {
    if (!Same(a, b)) return LineThrough(a, Slope(a, b));
    return SqlStatus("22023", "invalid line specification: must be two distinct points");
  });
  r.Add("pclose", [](const Path& path) { return Path{true, path.points}; });
  r.Add("popen", [](const Path& path) { return Path{false, path.points}; });
  r.Op("+", "path_add", [](Path a, const Path& b) -> SqlResult<std::optional<Path>> {
    if (a.closed || b.closed) return std::optional<Path>();
    if ((a.points.size() + b.points.size()) * sizeof(Point) > ResultBytesMax()) return TooLong();
    a.points.insert(a.points.end(), b.points.begin(), b.points.end());
    return std::optional(std::move(a));
  });
  r.Op("#", "line_interpt", [](Line a, Line b) { return Crossing(a, b); });
  r.Op("#", "lseg_interpt", [](Segment a, Segment b) { return Crossing(a, b); });
  r.Op("#", "box_intersect", [](Box a, Box b) -> std::optional<Box> {
    if (!Overlap(a, b)) return std::nullopt;
    return Box{BoxAround({a.high, b.high}).low, BoxAround({a.low, b.low}).high};
  });
}

void AddConversions(ShapeRegistry& r) {
  using enum CastContext;
  const auto center = [&r]<typename T>(T, const std::string& prefix, auto function) {
    r.Cast<T>(kExplicit, function);
    r.Op("@@", prefix + "_center", function);
    if (prefix == "box" || prefix == "circle") r.Add("center", function);
  };
  center(Segment(), "lseg", [](Segment s) { return Midpoint(s.from, s.to); });
  center(Box(), "box", [](Box box) { return Midpoint(box.high, box.low); });
  center(Circle(), "circle", [](Circle circle) { return circle.center; });
  center(Polygon(), "poly", [](const Polygon& polygon) { return MeanCircle(polygon).center; });
  const auto diagonal = [](Box box) { return Segment{box.high, box.low}; };
  r.Cast<Box>(kExplicit, diagonal);
  r.Add("diagonal", diagonal);
  r.Cast<Point>(kAssignment, [](Point point) { return Box{point, point}; });
  r.Cast<Box>(kAssignment, [](Box box) {
    return Polygon{{box.low, {box.low.x, box.high.y}, box.high, {box.high.x, box.low.y}}};
  });
  r.Cast<Box>(kExplicit, [](Box box) {
    const Point middle = Midpoint(box.high, box.low);
    return Circle{middle, Distance(middle, box.high)};
  });
  r.Cast<Path>(kAssignment, [](const Path& path) -> SqlResult<Polygon> {
    if (path.closed) return Polygon{path.points};
    return SqlStatus("22023", "open path cannot be converted to polygon");
  });
  r.Cast<Polygon>(kAssignment, [](const Polygon& polygon) { return Path{true, polygon.points}; });
  r.Cast<Polygon>(kExplicit, [](const Polygon& polygon) { return BoxAround(polygon.points); });
  r.Cast<Polygon>(kExplicit, [](const Polygon& polygon) { return MeanCircle(polygon); });
  r.Cast<Circle>(kExplicit, [](Circle circle) { return InscribedPolygon(12, circle); });
  r.Cast<Circle>(kExplicit, [](Circle c) {
    const Point half{c.radius / std::numbers::sqrt2, c.radius / std::numbers::sqrt2};
    return Box{Moved<'+'>(c.center, half), Moved<'-'>(c.center, half)};
  });
}

void AddMeasures(ShapeRegistry& r) {
  const auto both = [&r](std::string_view op, const char* name, const char* function, auto body) {
    r.Op(op, name, body);
    r.Add(function, body);
  };
  both("@-@", "lseg_length", "length", [](Segment s) { return Distance(s.from, s.to); });
  both("@-@", "path_length", "length", [](const Path& path) {
    double sum = 0;
    for (const Segment& edge : Edges(path.points, path.closed)) sum += Distance(edge.from, edge.to);
    return sum;
  });
  both("#", "path_npoints", "npoints",
       [](const Path& path) { return static_cast<int32_t>(path.points.size()); });
  both("#", "poly_npoints", "npoints",
       [](const Polygon& polygon) { return static_cast<int32_t>(polygon.points.size()); });
  r.Add("area", [](const Path& path) -> std::optional<double> {
    if (!path.closed) return std::nullopt;
    double twice = 0;
    for (size_t i = 0; i < path.points.size(); ++i) {
      const Point a = path.points[i], b = path.points[(i + 1) % path.points.size()];
      twice = twice + a.x * b.y - a.y * b.x;
    }
    return std::fabs(twice) / 2;
  });
  r.Add("width", [](Box box) { return box.high.x - box.low.x; });
  r.Add("height", [](Box box) { return box.high.y - box.low.y; });
  r.Add("radius", [](Circle circle) { return circle.radius; });
  r.Add("diameter", [](Circle circle) { return 2 * circle.radius; });
  r.Add("slope", [](Point a, Point b) { return Slope(a, b); });
  r.Add("isclosed", [](const Path& path) { return path.closed; });
  r.Add("isopen", [](const Path& path) { return !path.closed; });
}

double DistanceToArea(const Polygon& polygon, Point point) {
  return Encloses(polygon.points, point) ? 0 : Distance(Edges(polygon.points, true), point);
}

double Gap(double distance, double radius) {
  return distance - radius < 0 ? 0 : distance - radius;
}

void AddDistances(ShapeRegistry& r) {
  const auto mixed = [&r](const char* name, const char* other_name, auto body) {
    r.Commuting("<->", name, "<->", other_name, body);
  };
  mixed("dist_lp", "dist_pl", [](Line a, Point b) { return NearestOn(a, b).distance; });
  mixed("dist_sp", "dist_ps", [](Segment a, Point b) { return NearestOn(a, b).distance; });
  mixed("dist_bp", "dist_pb", [](Box a, Point b) { return NearestOn(a, b).distance; });
  mixed("dist_sl", "dist_ls", [](Segment a, Line b) { return NearestOn(a, b).distance; });
  mixed("dist_bs", "dist_sb", [](Box a, Segment b) { return NearestOn(a, b).distance; });
  mixed("dist_pathp", "dist_ppath",
        [](const Path& a, Point b) { return Distance(Edges(a.points, a.closed), b); });
  mixed("dist_polyp", "dist_ppoly", [](const Polygon& a, Point b) { return DistanceToArea(a, b); });
  mixed("dist_cpoint", "dist_pc",
        [](Circle a, Point b) { return Gap(Distance(b, a.center), a.radius); });
  mixed("dist_cpoly", "dist_polyc",
        [](Circle a, const Polygon& b) { return Gap(DistanceToArea(b, a.center), a.radius); });
  r.Op("<->", "point_distance", [](Point a, Point b) { return Distance(a, b); });
  r.Op("<->", "line_distance", [](Line a, Line b) { return Distance(a, b); });
  r.Op("<->", "lseg_distance", [](Segment a, Segment b) { return NearestOn(a, b).distance; });
  r.Op("<->", "box_distance",
       [](Box a, Box b) { return Distance(Midpoint(a.high, a.low), Midpoint(b.high, b.low)); });
  r.Op("<->", "circle_distance",
       [](Circle a, Circle b) { return Gap(Distance(a.center, b.center), a.radius + b.radius); });
  r.Op("<->", "path_distance", [](const Metered<Path>& a, const Path& b) {
    return Distance(Edges(a.points, a.closed), Edges(b.points, b.closed), a.meter);
  });
  r.Op("<->", "poly_distance",
       [](const Metered<Polygon>& a, const Polygon& b) -> SqlResult<std::optional<double>> {
         SQL_ASSIGN_OR_RETURN(const bool overlap, Overlap(a, b, a.meter));
         if (overlap) return std::optional(0.0);
         return Distance(Edges(a.points, true), Edges(b.points, true), a.meter);
       });
}

std::optional<Point> PointOf(const Nearest& nearest) {
  return std::isnan(nearest.distance) ? std::nullopt : std::optional(nearest.point);
}

// Parallel shapes have no single nearest point.
void AddNearestPoints(ShapeRegistry& r) {
  r.Op("##", "close_pl", [](Point a, Line b) { return PointOf(NearestOn(b, a)); });
  r.Op("##", "close_ps", [](Point a, Segment b) { return PointOf(NearestOn(b, a)); });
  r.Op("##", "close_pb", [](Point a, Box b) { return PointOf(NearestOn(b, a)); });
  r.Op("##", "close_sb", [](Segment a, Box b) { return PointOf(NearestOn(b, a)); });
  r.Op("##", "close_ls", [](Line a, Segment b) {
    return Slope(a) == Slope(b.from, b.to) ? std::nullopt : PointOf(NearestOn(b, a));
  });
  r.Op("##", "close_lseg", [](Segment a, Segment b) {
    return Slope(a.from, a.to) == Slope(b.from, b.to) ? std::nullopt : PointOf(NearestOn(b, a));
  });
}

}  // namespace
}  // namespace geometry

void RegisterShapeFunctions(RegistryBuilder* b) {
  using namespace geometry;
  ShapeRegistry r(b);
  AddMoves<Point>(r, "point_", "");
  AddMoves<Box>(r, "box_", "");
  AddMoves<Path>(r, "path_", "_pt");
  AddMoves<Circle>(r, "circle_", "_pt");
  AddConstructors(r);
  AddConversions(r);
  AddMeasures(r);
  AddDistances(r);
  AddNearestPoints(r);
}

}  // namespace borealis::sql
