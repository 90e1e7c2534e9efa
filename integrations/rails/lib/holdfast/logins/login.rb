# frozen_string_literal: true

module Holdfast
  module Logins
    # Equal IDs are different users in different tenants. The default tenant is nil.
    UserId = Struct.new(:id, :tenant) do
      def to_s = [id.inspect, *tenant].join(' of the tenant ')
    end

    # Refers to one login record. A login from before the gem has no secret, and relies on the transition record.
    #
    # An impersonation from other scopes is preceded by a claim that stands for its administrators, with a record and a
    # made-up user of its own. Its `required` maps those scopes to their logins. A claim's position decides its record's
    # letter, so the impersonation's claim cannot be the first one.
    Claim = Struct.new(:user, :secret, :ttl_ms, :authenticated_at, :required) do
      def impersonator? = user.id.start_with?(Login::IMPERSONATOR)

      # Pairs of another scope's name and its login, on whose records this claim depends, also indirectly.
      def all_required = required.to_a.flat_map { |pair| [pair, *pair.last.required] }

      # A stored session can lack what its impersonation requires.
      def complete? = !impersonator? || !required.nil?
    end

    # What a session holds about its login: the claim to a device's record, followed by one for each impersonation.
    # The login needs all these records.
    class Login
      IMPERSONATOR = 'holdfast-impersonator:'

      attr_reader :claims

      # Takes a model or its ID. It refuses other types of ID, whose text could be the same for all users.
      def self.user_id(user)
        key = user.respond_to?(:to_key) ? user.to_key : [user]
        id = key&.one? ? key.first : key
        return id.to_s if id.is_a?(Integer) || (id.is_a?(String) && !id.empty?)

        raise TypeError, "A user's ID must be a non-empty string or an integer, but this is a #{id.class}."
      end

      # Takes what `dump` and `dump_required` returned.
      def self.load(stored, required)
        new(Array(stored).zip(Array(required)).map do |(id, secret, ttl_ms, authenticated_at, tenant), logins|
          Claim.new(UserId.new(id, tenant), secret, ttl_ms, authenticated_at).tap do |claim|
            claim.required = logins&.to_h { |scope, *dumps| [scope.to_sym, load(*dumps)] } if claim.impersonator?
          end
        end)
      end

      # Returns this user's part of a stored login, or else a login without a secret.
      def self.restore(stored, user, required = nil)
        load(stored, required).up_to(user) || new([Claim.new(user, nil, 0, 0)])
      end

      def initialize(claims, is_new: false)
        @claims = claims
        @is_new = is_new
      end

      # Whether the running request has created the device's record. That is not stored.
      def new? = @is_new

      def dump = claims.map { |one| [one.user.id, one.secret, one.ttl_ms, one.authenticated_at, *one.user.tenant] }
      def user = claims.last.user
      def secrets = claims.filter_map(&:secret)
      def impersonation? = claims.many?
      def across_scopes? = claims.any?(&:impersonator?)
      def required = claims.flat_map(&:all_required)
      def inspect = "#<#{self.class} #{user}>"

      def dump_required
        return unless across_scopes?

        claims.map { |claim| claim.required&.map { |scope, login| [scope.to_s, login.dump, login.dump_required] } }
      end

      # Whether this login has all of the other one's records.
      def include?(other) = shared_with(other) == other.claims.size

      # The number of claims with which both logins begin.
      def shared_with(other)
        other.claims.zip(claims).take_while { |its, own| its.user == own&.user && its.secret == own.secret }.size
      end

      # Drops the impersonations that followed this user's login. Returns nil if the user has no part in it.
      def up_to(user)
        index = claims.index { |claim| claim.user == user }
        Login.new(claims[..index], is_new: new?) if index
      end

      # Drops an impersonation whose administrators are among these logins. Returns nil if nothing is left.
      def without_impersonation_by(logins)
        kept = claims.take_while { |claim| !claim.required&.all? { |scope, login| logins[scope]&.include?(login) } }
        Login.new(kept, is_new: new?) if kept.any?
      end

      def with_secret(secret) = with_last(:secret, secret)
      def confirmed = with_last(:authenticated_at, Time.now.to_i)
      def unconfirmed = with_each(:authenticated_at) { 0 }
      def lasting(ttl_ms) = with_each(:ttl_ms) { |claim| claim.secret ? [claim.ttl_ms, ttl_ms].max : claim.ttl_ms }

      private

      def with_last(field, value)
        with_each(field) { |claim| claim.equal?(claims.last) ? value : claim[field] }
      end

      def with_each(field)
        Login.new(claims.map { |claim| claim.dup.tap { |copy| copy[field] = yield(claim) } }, is_new: new?)
      end
    end
  end
end
