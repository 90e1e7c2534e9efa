# frozen_string_literal: true

module Holdfast
  module Logins
    # The devices of a request's user, in all scopes that have this kind of user.
    class OwnDevices
      # The first guard is the one that the application has asked.
      def initialize(guards, user)
        @guards = guards
        @user = user
      end

      def list
        all = @guards.flat_map { |guard| guard.scope.records.devices(@user, login_of(guard)) }
        DeviceList.merge(all)
      end

      # Returns false if the user has no such device.
      def end_one(id)
        logged_in.each(&:check_again)
        ended = @guards.map { |guard| guard.scope.records.end_device(@user, id, login_of(guard)) }
        logged_in.each { |guard| guard.leave if id == guard.scope.records.id_of(guard.current) }
        ended.any?
      end

      # Returns their number.
      def end_others(reason)
        # Renaming a record checks only that one.
        logged_in.each(&:check_again) if logged_in.many? || logged_in.any? { |guard| guard.current.impersonation? }
        logged_in.each(&:renew)
        @guards.sum { |guard| guard.scope.records.end_all(@user, reason, except: login_of(guard)) }
      end

      private

      def login_of(guard) = (guard.current if guard.current&.user == @user)
      def logged_in = @guards.select { |guard| login_of(guard) }
    end
  end
end
